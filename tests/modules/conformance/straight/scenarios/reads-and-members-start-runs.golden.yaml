end:
  config: {}
  events: []
  objects:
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
      readyReplicas: 2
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
    phase: straight-members
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings
    requests: []
  - again: at once
    attempt: 1
    phase: straight-members
    reads:
    - extension: configurator.dev/member get web
      name: read#member web
    requests: []
  - attempt: 1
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
    phase: straight-members
    requests: []
    statuses:
    - level: ""
      ready: 0
  - again: at once
    attempt: 1
    phase: straight-members
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings
    requests: []
  - again: at once
    attempt: 1
    phase: straight-members
    reads:
    - extension: configurator.dev/member get web
      name: read#member web
    requests: []
  - attempt: 1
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
    phase: straight-members
    requests: []
    statuses:
    - level: ""
      ready: 0
  - again: at once
    attempt: 1
    phase: straight-members
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings
    requests: []
  - again: at once
    attempt: 1
    phase: straight-members
    reads:
    - extension: configurator.dev/member get web
      name: read#member web
    requests: []
  - attempt: 1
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
    phase: straight-members
    requests: []
    statuses:
    - level: ""
      ready: 1
  - again: at once
    attempt: 1
    phase: straight-members
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings
    requests: []
  - again: at once
    attempt: 1
    phase: straight-members
    reads:
    - extension: configurator.dev/member get web
      name: read#member web
    requests: []
  - attempt: 1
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
    phase: straight-members
    requests: []
    statuses:
    - level: ""
      ready: 1
  - again: at once
    attempt: 1
    phase: straight-members
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings
    requests: []
  - again: at once
    attempt: 1
    phase: straight-members
    reads:
    - extension: configurator.dev/member get web
      name: read#member web
    requests: []
  - attempt: 1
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
    phase: straight-members
    requests: []
    statuses:
    - level: ""
      ready: 1
  - again: at once
    attempt: 1
    phase: straight-members
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings
    requests: []
  - again: at once
    attempt: 1
    phase: straight-members
    reads:
    - extension: configurator.dev/member get web
      name: read#member web
    requests: []
  - attempt: 1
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
    phase: straight-members
    requests: []
    statuses:
    - level: high
      ready: 1
  - again: at once
    attempt: 1
    phase: straight-members
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings
    requests: []
  - again: at once
    attempt: 1
    phase: straight-members
    reads:
    - extension: configurator.dev/member get web
      name: read#member web
    requests: []
  - attempt: 1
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
    phase: straight-members
    requests: []
    statuses:
    - level: high
      ready: 2
  ends:
  - waits for members of its set
  objects:
  - Added default/shop
