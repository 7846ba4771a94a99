end:
  config:
    basic/zone: north
  events:
  - "PhaseEntered: Creating → Running"
  - "PhaseEntered: the object starts in Creating"
  objects:
  - apiVersion: test.example/v1
    kind: App
    metadata:
      finalizers:
      - configurator.dev/machine
      name: shop
      namespace: default
    spec:
      web:
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: web
        spec:
          replicas: 3
          selector:
            matchLabels:
              app: web
          template:
            metadata:
              labels:
                app: web
            spec:
              containers:
              - image: web
                name: web
    status:
      earlier: 1
      found: 1
      level: ""
      listed: 1
      polled: 200
      ready: 1
  - apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
      namespace: default
    spec:
      progressDeadlineSeconds: 600
      replicas: 3
      revisionHistoryLimit: 10
      selector:
        matchLabels:
          app: web
      strategy:
        rollingUpdate:
          maxSurge: 25%
          maxUnavailable: 25%
        type: RollingUpdate
      template:
        metadata:
          labels:
            app: web
        spec:
          containers:
          - image: web
            imagePullPolicy: Always
            name: web
            resources: {}
            terminationMessagePath: /dev/termination-log
            terminationMessagePolicy: File
          dnsPolicy: ClusterFirst
          restartPolicy: Always
          schedulerName: default-scheduler
          securityContext: {}
          terminationGracePeriodSeconds: 30
    status:
      readyReplicas: 1
      replicas: 3
  secrets: []
  sets:
  - members:
    - entry: web
      object: Deployment.apps default/web
      reason: 0 of 3 replicas are updated
      state: Waiting
    objects: 1
    owner: App default/shop
    ownerGeneration: 1
    ready: 0
    state: Progressing
    waitingFor: "Deployment.apps default/web: 0 of 3 replicas are updated"
runs:
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Creating/straight-step
    phase: Creating
    requests:
    - http: POST https://api.example/users/ada
      name: send#start
  - again: after 60s
    attempt: 1
    cause: entered
    entry: 1
    node: Creating/straight-step
    phase: Creating
    requests:
    - config: get basic zone
      name: note
  ends:
  - succeeded
  objects:
  - Added default/shop
- calls:
  - again: at once
    attempt: 1
    cause: again
    entry: 2
    node: Creating/straight-step
    phase: Creating
    reads:
    - http: GET https://api.example/users/ada
      name: read#http b065e26e
    requests: []
  - attempt: 1
    cause: again
    entry: 2
    node: Creating/straight-step
    phase: Creating
    requests: []
    statuses:
    - earlier: 1
      polled: 200
  ends:
  - succeeded
  objects:
  - Resync default/shop
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Creating/straight-edges
    phase: Creating
    reads:
    - kubernetes: get secrets default/login
      name: read#secrets default/login
    requests: []
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Creating/straight-edges
    phase: Creating
    reads:
    - kubernetes: get secrets default/login
      name: read#secrets default/login
    requests: []
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Creating/straight-edges
    phase: Creating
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
    cause: entered
    entry: 1
    node: Creating/straight-edges
    phase: Creating
    reads:
    - kubernetes: list secrets default/
      labelSelector: app=web
      name: read#secrets default/ 5f64d49b
    requests: []
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/straight-edges
    phase: Creating
    requests: []
    statuses:
    - found: 1
      listed: 1
  ends:
  - "parked for the kubernetes sink: ApiServerUnavailable: injected by the scenario"
  - succeeded
  objects:
  - Resync default/shop
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Running/straight-members
    phase: Running
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings
    requests: []
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Running/straight-members
    phase: Running
    reads:
    - extension: configurator.dev/member get web
      name: read#member web
    requests: []
  - attempt: 1
    cause: entered
    desired:
      entries:
      - name: web
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: web
          spec:
            replicas: 3
            selector:
              matchLabels:
                app: web
            template:
              metadata:
                labels:
                  app: web
              spec:
                containers:
                - image: web
                  name: web
    entry: 1
    node: Running/straight-members
    phase: Running
    requests: []
    statuses:
    - level: ""
      ready: 0
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Running/straight-members
    phase: Running
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings
    requests: []
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Running/straight-members
    phase: Running
    reads:
    - extension: configurator.dev/member get web
      name: read#member web
    requests: []
  - attempt: 1
    cause: entered
    desired:
      entries:
      - name: web
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: web
          spec:
            replicas: 3
            selector:
              matchLabels:
                app: web
            template:
              metadata:
                labels:
                  app: web
              spec:
                containers:
                - image: web
                  name: web
    entry: 1
    node: Running/straight-members
    phase: Running
    requests: []
    statuses:
    - level: ""
      ready: 0
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Running/straight-members
    phase: Running
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings
    requests: []
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Running/straight-members
    phase: Running
    reads:
    - extension: configurator.dev/member get web
      name: read#member web
    requests: []
  - attempt: 1
    cause: entered
    desired:
      entries:
      - name: web
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: web
          spec:
            replicas: 3
            selector:
              matchLabels:
                app: web
            template:
              metadata:
                labels:
                  app: web
              spec:
                containers:
                - image: web
                  name: web
    entry: 1
    node: Running/straight-members
    phase: Running
    requests: []
    statuses:
    - level: ""
      ready: 1
  ends:
  - waits for members of its set
  objects:
  - Resync default/shop
