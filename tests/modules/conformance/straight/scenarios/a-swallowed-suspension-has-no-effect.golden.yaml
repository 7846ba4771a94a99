end:
  config:
    two/a/b: leaf
  events: []
  objects: []
  secrets: []
runs:
- calls:
  - again: at once
    attempt: 1
    phase: straight-edges
    reads:
    - kubernetes: get secrets default/login
      name: read#secrets default/login
    requests: []
  - again: at once
    attempt: 1
    phase: straight-edges
    reads:
    - kubernetes: get secrets default/login
      name: read#secrets default/login#2
    - config: get basic aHVudGVyMjJodW50ZXIy
      name: read#config aHVudGVyMjJodW50ZXIy
    - config: >-
        get basic
        ééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééé
      name: read#long 614da6f1
    - config: get two-layers a b
      name: read#config a/b
    - config: get workload Deployment default/web
      name: read#config default/web 6dc66b1e
    - kubernetes: get deployments.apps default/absent
      name: read#deployments.apps default/absent
    requests: []
  - again: at once
    attempt: 1
    phase: straight-edges
    reads:
    - kubernetes: list secrets default/
      labelSelector: app=web
      name: read#secrets default/ 5f64d49b
    requests: []
  - attempt: 1
    phase: straight-edges
    requests: []
    statuses:
    - found: 2
      listed: 1
  ends:
  - succeeded
  objects:
  - Added default/shop
