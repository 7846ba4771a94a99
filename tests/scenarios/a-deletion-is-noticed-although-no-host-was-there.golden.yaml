end:
  config:
    basic/made-75b224eb-6982-4f7e-8ad2-58e0dcccae2b: api
  events: []
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - config:
        put basic made-ca5dc712-7763-48c8-91b9-23e62ed59fea: api
      name: made
  ends:
  - succeeded
  objects:
  - Added default/api
- calls:
  - attempt: 1
    phase: root
    requests:
    - config:
        put basic made-f76eda4a-1d04-4b51-a9b5-e15e8015e55f: web
      name: made
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - attempt: 1
    phase: clean
    requests:
    - config: delete basic made-f76eda4a-1d04-4b51-a9b5-e15e8015e55f
      name: gone
  chain: deletion
  ends:
  - succeeded
  objects:
  - Deleted default/web
- calls:
  - attempt: 1
    phase: clean
    requests:
    - config: delete basic made-ca5dc712-7763-48c8-91b9-23e62ed59fea
      name: gone
  chain: deletion
  ends:
  - succeeded
  objects:
  - Deleted default/api
- calls:
  - attempt: 1
    phase: root
    requests:
    - config:
        put basic made-75b224eb-6982-4f7e-8ad2-58e0dcccae2b: api
      name: made
  ends:
  - succeeded
  objects:
  - Added default/api
