end:
  config:
    basic/zone: north
  events:
  - "AttemptFailed: the host retries after HttpUnavailable: injected by the scenario"
  objects: []
  secrets:
  - token
runs:
- calls:
  - again: at once
    attempt: 1
    phase: straight-account
    reads:
    - config: get basic zone
      name: read#config zone
    requests: []
  - again: at once
    attempt: 1
    phase: straight-account
    reads:
    - name: read#secret token
      secret: get token
    requests: []
  - again: at once
    attempt: 1
    phase: straight-account
    reads:
    - http: GET https://api.example/users/ada
      name: read#http b065e26e
    requests: []
  - again: at once
    attempt: 1
    phase: straight-account
    reads:
    - config: get basic zone
      name: read#config zone
    requests: []
  - again: at once
    attempt: 1
    phase: straight-account
    reads:
    - name: read#secret token
      secret: get token
    requests: []
  - again: at once
    attempt: 1
    phase: straight-account
    reads:
    - http: GET https://api.example/users/ada
      name: read#http b065e26e
    requests: []
  - again: at once
    attempt: 1
    phase: straight-account
    requests:
    - http: POST https://api.example/users/ada
      name: send#create
  - again: after 3600s
    attempt: 1
    phase: straight-account
    requests: []
    statuses:
    - id: 7
      token: 12
      zone: north
  ends:
  - "parked for the http sink: HttpUnavailable: injected by the scenario"
  - succeeded
  objects:
  - Added default/shop
- calls:
  - again: at once
    attempt: 1
    phase: straight-account
    reads:
    - config: get basic zone
      name: read#config zone
    requests: []
  - again: at once
    attempt: 1
    phase: straight-account
    reads:
    - name: read#secret token
      secret: get token
    requests: []
  - again: at once
    attempt: 1
    phase: straight-account
    reads:
    - http: GET https://api.example/users/ada
      name: read#http b065e26e
    requests: []
  - again: after 3600s
    attempt: 1
    phase: straight-account
    requests: []
    statuses:
    - id: 8
      token: 12
      zone: north
  ends:
  - succeeded
  objects:
  - Resync default/shop
- calls:
  - again: at once
    attempt: 1
    phase: straight-cleanup
    requests:
    - http: DELETE https://api.example/users/ada
      name: send#delete
  - attempt: 1
    phase: straight-cleanup
    requests: []
  chain: deletion
  ends:
  - succeeded
  objects:
  - Deleted default/shop
