end:
  config: {}
  events: []
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - config:
        put basic made-web: f76eda4a-1d04-4b51-a9b5-e15e8015e55f
      name: made
  ends:
  - succeeded
  objects:
  - Added default/web
- calls: []
  chain: deletion
  ends:
  - succeeded
  objects:
  - Deleted default/web
- calls:
  - attempt: 1
    phase: clean
    requests:
    - config: delete basic made-web
      name: gone
  chain: deletion
  ends:
  - succeeded
  objects:
  - Deleted default/web
