end:
  config:
    basic/made-web: WatchEvent::Resync
  events: []
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - config:
        put basic made-web: WatchEvent::Added
      name: made
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - attempt: 1
    phase: root
    requests:
    - config:
        put basic made-web: WatchEvent::Resync
      name: made
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - attempt: 1
    phase: root
    requests:
    - config:
        put basic made-web: WatchEvent::Resync
      name: made
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - attempt: 1
    phase: root
    requests:
    - config:
        put basic made-web: WatchEvent::Resync
      name: made
  ends:
  - succeeded
  objects:
  - Resync default/web
