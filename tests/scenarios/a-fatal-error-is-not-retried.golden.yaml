end:
  config: {}
  events:
  - "RunFailed: ResourceGeneric: phase \"root\": the handler returned an error: this will never work"
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    fault: "the handler returned an error: this will never work"
    phase: root
  ends:
  - "failed permanently at attempt 1: ResourceGeneric: phase \"root\": the handler returned an error: this will never work"
  objects:
  - Added default/web
