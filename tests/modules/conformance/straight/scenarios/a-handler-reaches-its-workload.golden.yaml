end:
  config: {}
  events: []
  objects: []
  secrets: []
runs:
- calls:
  - again: at once
    attempt: 1
    phase: straight-workload
    requests:
    - body:
        binary: true
        command:
        - dump
        - a b
        - é
        stdinBase64: /wA=
      exec: exec dump in default/db-0
      name: send#exec default/db-0
      timeout: 5s
  - again: at once
    attempt: 1
    phase: straight-workload
    requests:
    - body:
        check: false
        command:
        - load
        container: main
        limitBytes: 2
        stdin: rows é
      exec: exec load in default/db-0 (main)
      name: send#exec default/db-0#2
  - again: at once
    attempt: 1
    phase: straight-workload
    reads:
    - kubernetes: get pods/log default/db-0
      name: read#pods default/db-0 3f515151
    requests: []
  - again: at once
    attempt: 1
    phase: straight-workload
    reads:
    - body:
        container: main
        limitBytes: 3
        previous: true
        sinceSeconds: 60
        tailLines: 2
      kubernetes: get pods/log default/db-0
      name: read#pods default/db-0 d0324a3d
    requests: []
  - again: at once
    attempt: 1
    phase: straight-workload
    requests:
    - body:
        spec:
          resourceAttributes:
            namespace: default
            verb: get
          user: ada
      kubernetes: create localsubjectaccessreviews.authorization.k8s.io default/
      name: send#review localsubjectaccessreviews
  - again: at once
    attempt: 1
    phase: straight-workload
    reads:
    - http: GET endpoint://api/1
      name: read#http a729e4dc
    requests: []
  - again: at once
    attempt: 1
    phase: straight-workload
    reads:
    - http: GET endpoint://api@https://api.example/v1/2?a=b,c
      name: read#http 5dbc6d08
    requests: []
  - again: at once
    attempt: 1
    phase: straight-workload
    reads:
    - kubernetes: get the server's version
      name: read#version
    requests: []
  - again: at once
    attempt: 1
    phase: straight-workload
    reads:
    - kubernetes: list all kinds
      name: read#kinds
    requests: []
  - attempt: 1
    phase: straight-workload
    requests: []
    statuses:
    - allowed: true
      dump: rows é
      load:
      - 3
      - "n"
      - true
      logs:
      - ready
      - |-
        b
        c
      - true
      major: 1
      next: 204
      plurals:
      - apps
  ends:
  - succeeded
  objects:
  - Added default/shop
