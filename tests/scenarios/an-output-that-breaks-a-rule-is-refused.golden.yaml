end:
  config: {}
  events:
  - "RunFailed: ResourceGeneric: the output is invalid: two requests are named \"twice\""
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - config:
        put basic never: "1"
      name: twice
    - config:
        put basic never: "2"
      name: twice
  ends:
  - "failed permanently at attempt 1: ResourceGeneric: the output is invalid: two requests are named \"twice\""
  objects:
  - Added default/web
