end:
  config: {}
  events: []
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests: []
    statuses:
    - seen: 3
  ends:
  - succeeded
  objects:
  - Added default/a
- calls:
  - attempt: 1
    phase: root
    requests: []
    statuses:
    - seen: 3
  ends:
  - succeeded
  objects:
  - Added default/a
