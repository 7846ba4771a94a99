end:
  config: {}
  events: []
  objects: []
  secrets: []
runs:
- calls:
  - again: at once
    attempt: 1
    phase: straight-origin
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings 569b50ae
    requests: []
  - again: at once
    attempt: 1
    phase: straight-origin
    reads:
    - kubernetes: list secrets default/
      name: read#secrets default/ b674fa83
    requests: []
  - attempt: 1
    phase: straight-origin
    requests: []
    statuses:
    - args: 0
      detail: ""
      hasData: false
      kind: change
  ends:
  - succeeded
  objects:
  - Added default/shop
- calls:
  - again: at once
    attempt: 1
    phase: straight-origin
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings 569b50ae
    requests: []
  - again: at once
    attempt: 1
    phase: straight-origin
    reads:
    - kubernetes: list secrets default/
      name: read#secrets default/ b674fa83
    requests: []
  - attempt: 1
    phase: straight-origin
    requests: []
    statuses:
    - args: 0
      detail: configmaps settings
      hasData: false
      kind: dependency
  ends:
  - succeeded
  objects:
  - Resync default/shop
- calls:
  - again: at once
    attempt: 1
    phase: straight-origin
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings 569b50ae
    requests: []
  - again: at once
    attempt: 1
    phase: straight-origin
    reads:
    - kubernetes: list secrets default/
      name: read#secrets default/ b674fa83
    requests: []
  - attempt: 1
    phase: straight-origin
    requests: []
    statuses:
    - args: 0
      detail: 2026-01-31T09:00:00.000Z cf49d07db0d800f1
      hasData: false
      kind: tick
  ends:
  - succeeded
  objects:
  - Resync default/shop
- calls:
  - again: at once
    attempt: 1
    phase: straight-origin
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings 569b50ae
    requests: []
  - again: at once
    attempt: 1
    phase: straight-origin
    reads:
    - kubernetes: list secrets default/
      name: read#secrets default/ b674fa83
    requests: []
  - attempt: 1
    phase: straight-origin
    requests: []
    statuses:
    - args: 0
      detail: 2026-01-31T10:00:00.000Z acbe602ecc5c0cf1
      hasData: false
      kind: tick
  ends:
  - succeeded
  objects:
  - Resync default/shop
