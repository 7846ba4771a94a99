end:
  config:
    basic/first: 66fe852a2133e781eaa06cd3850ef7d0
    basic/second: "1"
    basic/seen: "[{\"body\":null,\"error\":null,\"name\":\"first\",\"objects\":[\"{\\\"key\\\":\\\"basic/first\\\",\\\"value\\\":\\\"66fe852a2133e781eaa06cd3850ef7d0\\\"}\"],\"status\":null},{\"body\":null,\"error\":null,\"name\":\"second\",\"objects\":[\"{\\\"key\\\":\\\"basic/second\\\",\\\"value\\\":\\\"1\\\"}\"],\"status\":null}]"
  events:
  - "AttemptFailed: the host retries after ResourceMutation: injected by the scenario"
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - config:
        put basic first: 66fe852a2133e781eaa06cd3850ef7d0
      name: first
    - config:
        put basic second: "1"
      name: second
  - attempt: 2
    phase: root
    requests:
    - config:
        put basic first: 66fe852a2133e781eaa06cd3850ef7d0
      name: first
    - config:
        put basic second: "1"
      name: second
  - attempt: 3
    phase: root
    requests:
    - config:
        put basic first: 66fe852a2133e781eaa06cd3850ef7d0
      name: first
    - config:
        put basic second: "1"
      name: second
  - attempt: 3
    phase: next
    requests:
    - config:
        put basic seen: "[{\"body\":null,\"error\":null,\"name\":\"first\",\"objects\":[\"{\\\"key\\\":\\\"basic/first\\\",\\\"value\\\":\\\"66fe852a2133e781eaa06cd3850ef7d0\\\"}\"],\"status\":null},{\"body\":null,\"error\":null,\"name\":\"second\",\"objects\":[\"{\\\"key\\\":\\\"basic/second\\\",\\\"value\\\":\\\"1\\\"}\"],\"status\":null}]"
      name: seen
  ends:
  - "resent: ResourceMutation: injected by the scenario"
  - "resent: ResourceMutation: injected by the scenario"
  - succeeded
  objects:
  - Added default/web
