end:
  config:
    basic/grouped-2: "2"
    basic/seen: "[{\"body\":null,\"error\":\"ResourceConflict\",\"name\":\"caught\",\"objects\":[],\"status\":null},{\"body\":null,\"error\":\"ResourcePermission\",\"name\":\"grouped-1\",\"objects\":[],\"status\":null},{\"body\":null,\"error\":null,\"name\":\"grouped-2\",\"objects\":[\"{\\\"key\\\":\\\"basic/grouped-2\\\",\\\"value\\\":\\\"2\\\"}\"],\"status\":null}]"
  events:
  - "RunFailed: ResourcePermission: injected by the scenario"
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - strategy: serial
    - config:
        put basic caught: "1"
      name: caught
      onError: CatchError
    - config:
        put basic dropped: "1"
      name: dropped
      onError: DropError
    - config:
        put basic grouped-1: "1"
      groupBy: group
      name: grouped-1
    - config:
        put basic grouped-2: "2"
      groupBy: group
      name: grouped-2
  - attempt: 1
    phase: next
    requests:
    - config:
        put basic seen: "[{\"body\":null,\"error\":\"ResourceConflict\",\"name\":\"caught\",\"objects\":[],\"status\":null},{\"body\":null,\"error\":\"ResourcePermission\",\"name\":\"grouped-1\",\"objects\":[],\"status\":null},{\"body\":null,\"error\":null,\"name\":\"grouped-2\",\"objects\":[\"{\\\"key\\\":\\\"basic/grouped-2\\\",\\\"value\\\":\\\"2\\\"}\"],\"status\":null}]"
      name: seen
  ends:
  - "failed permanently at attempt 1: ResourcePermission: injected by the scenario"
  objects:
  - Added default/web
