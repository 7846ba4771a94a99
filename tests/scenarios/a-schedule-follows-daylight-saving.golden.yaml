end:
  config:
    basic/last: WatchEvent::Resync at 2026-03-30T00:30:00.000Z
  events: []
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - config:
        put basic last: WatchEvent::Resync at 2026-03-28T01:30:00.000Z
      name: last
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - attempt: 1
    phase: root
    requests:
    - config:
        put basic last: WatchEvent::Resync at 2026-03-29T01:00:00.000Z
      name: last
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - attempt: 1
    phase: root
    requests:
    - config:
        put basic last: WatchEvent::Resync at 2026-03-30T00:30:00.000Z
      name: last
  ends:
  - succeeded
  objects:
  - Resync default/web
