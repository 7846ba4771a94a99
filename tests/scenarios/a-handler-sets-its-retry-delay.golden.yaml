end:
  config:
    basic/made-web: "2"
  events:
  - "AttemptFailed: the host retries after ResourceGeneric: phase \"root\": the handler returned an error: not yet"
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    fault: "the handler returned an error: not yet"
    phase: root
  ends:
  - "restarted: ResourceGeneric: phase \"root\": the handler returned an error: not yet"
  objects:
  - Added default/web
- calls:
  - attempt: 2
    phase: root
    requests:
    - config:
        put basic made-web: "2"
      name: made
  ends:
  - succeeded
  objects:
  - Added default/web
