end:
  config:
    basic/seen: "[{\"body\":\"{\\\"id\\\":7}\",\"error\":null,\"name\":\"allowed\",\"objects\":[],\"status\":201},{\"body\":null,\"error\":\"ResourcePermission\",\"name\":\"refused\",\"objects\":[],\"status\":null}]"
  events: []
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - body: "{}"
      headers:
        content-type: application/json
      http: POST https://api.example/v1/sites/web
      name: allowed
      onError: CatchError
    - body: ""
      http: GET https://elsewhere.example/
      name: refused
      onError: CatchError
  - attempt: 1
    phase: next
    requests:
    - config:
        put basic seen: "[{\"body\":\"{\\\"id\\\":7}\",\"error\":null,\"name\":\"allowed\",\"objects\":[],\"status\":201},{\"body\":null,\"error\":\"ResourcePermission\",\"name\":\"refused\",\"objects\":[],\"status\":null}]"
      name: seen
  ends:
  - succeeded
  objects:
  - Added default/web
