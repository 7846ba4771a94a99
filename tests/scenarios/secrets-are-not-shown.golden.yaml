end:
  config: {}
  events:
  - "RunFailed: ResourceGeneric: phase \"next\": the handler returned an error: [{\"body\":null,\"error\":null,\"name\":\"password\",\"objects\":[\"{\\\"name\\\":\\\"web\\\",\\\"version\\\":1,\\\"value\\\":\\\"[redacted]\\\"}\"],\"status\":null}]"
  objects: []
  secrets:
  - web
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - name: password
      secret: get web
  - attempt: 1
    fault: "the handler returned an error: [{\"body\":null,\"error\":null,\"name\":\"password\",\"objects\":[\"{\\\"name\\\":\\\"web\\\",\\\"version\\\":1,\\\"value\\\":\\\"[redacted]\\\"}\"],\"status\":null}]"
    phase: next
  ends:
  - "failed permanently at attempt 1: ResourceGeneric: phase \"next\": the handler returned an error: [{\"body\":null,\"error\":null,\"name\":\"password\",\"objects\":[\"{\\\"name\\\":\\\"web\\\",\\\"version\\\":1,\\\"value\\\":\\\"[redacted]\\\"}\"],\"status\":null}]"
  objects:
  - Added default/web
