end:
  config: {}
  events:
  - "DeclarativeRequestFailed: the declarative request \"later\" failed permanently after 3 attempts: ResourceConflict: injected by the scenario"
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - config:
        put basic later-web: done
      declarative: true
      name: later
  ends:
  - succeeded
  objects:
  - Added default/web
