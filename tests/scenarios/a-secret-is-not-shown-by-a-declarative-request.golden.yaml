end:
  config: {}
  events:
  - "DeclarativeRequestFailed: the declarative request \"later\" failed permanently after 3 attempts: ResourceConflict: [redacted] is taken"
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
    phase: next
    requests:
    - config:
        put basic later-web: done
      declarative: true
      name: later
  ends:
  - succeeded
  objects:
  - Added default/web
