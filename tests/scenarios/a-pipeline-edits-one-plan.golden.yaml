end:
  config:
    basic/level: warn
    basic/region: north
  events: []
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - config:
        put basic level: info
      name: level
    - config:
        put basic debug: "on"
      name: debug
    - config:
        put basic region: north
      name: region
    step: defaults
  - again: at once
    attempt: 1
    phase: root
    reads:
    - kubernetes: get configmaps default/overrides
      name: overrides
    requests: []
    step: overrides
  - attempt: 1
    phase: root
    removeFromPlan:
    - debug
    requests:
    - config:
        put basic level: warn
      name: level
    step: overrides
    stop: true
  ends:
  - succeeded
  objects:
  - Added default/web
