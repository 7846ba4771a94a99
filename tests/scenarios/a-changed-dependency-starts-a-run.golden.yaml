end:
  config:
    basic/settings: found
  events: []
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - kubernetes: get configmaps default/settings
      name: settings
      onError: CatchError
  - attempt: 1
    phase: root
    requests:
    - kubernetes: get configmaps default/settings
      name: settings
      onError: CatchError
  - attempt: 1
    phase: next
    requests:
    - config:
        put basic settings: missing
      name: note
  ends:
  - "parked for the kubernetes sink: ApiServerUnavailable: injected by the scenario"
  - succeeded
  objects:
  - Added default/web
- calls:
  - attempt: 1
    phase: root
    requests:
    - kubernetes: get configmaps default/settings
      name: settings
      onError: CatchError
  - attempt: 1
    phase: next
    requests:
    - config:
        put basic settings: found
      name: note
  ends:
  - succeeded
  objects:
  - Resync default/web
