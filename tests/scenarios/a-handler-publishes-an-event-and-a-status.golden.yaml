end:
  config: {}
  events:
  - "Scripted: shop was looked at"
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    events:
    - Scripted: shop was looked at
    phase: root
    requests: []
    statuses:
    - phase: Active
  ends:
  - succeeded
  objects:
  - Added shop
- calls:
  - attempt: 1
    events:
    - Scripted: shop was looked at
    phase: root
    requests: []
    statuses:
    - phase: Active
  ends:
  - succeeded
  objects:
  - Modified shop
