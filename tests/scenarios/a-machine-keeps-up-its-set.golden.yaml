end:
  config: {}
  events:
  - "DriftRepaired: ConfigMap default/books-page was repaired after an external change: 1 conflict: conflict with \"scenario\": .data.greeting (Conflict)"
  - "PhaseEntered: Creating → Running"
  - "PhaseEntered: the object starts in Creating"
  objects:
  - metadata:
      finalizers:
      - configurator.dev/shops
      labels:
        handled: "yes"
      name: books
      namespace: default
  - apiVersion: v1
    data:
      greeting: hello
    kind: ConfigMap
    metadata:
      name: books-page
      namespace: default
  - apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: books-web
      namespace: default
    spec:
      progressDeadlineSeconds: 600
      replicas: 1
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
          - image: web:1
            imagePullPolicy: IfNotPresent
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
      availableReplicas: 1
      conditions:
      - lastTransitionTime: null
        lastUpdateTime: null
        status: "True"
        type: Available
      observedGeneration: 1
      readyReplicas: 1
      replicas: 1
      updatedReplicas: 1
  secrets: []
  sets:
  - members: []
    objects: 2
    owner: ConfigMap default/books
    ownerGeneration: 0
    ready: 2
    state: Ready
    waitingFor: ""
runs:
- calls:
  - attempt: 1
    cause: entered
    desired:
      entries:
      - dependsOn:
        - web
        name: page
        object:
          apiVersion: v1
          data:
            greeting: hello
          kind: ConfigMap
          metadata:
            name: books-page
      - name: web
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: books-web
          spec:
            replicas: 1
            selector:
              matchLabels:
                app: web
            template:
              metadata:
                labels:
                  app: web
              spec:
                containers:
                - image: web:1
                  name: web
    entry: 1
    node: Creating
    phase: Creating
    requests: []
  ends:
  - succeeded
  objects:
  - Added default/books
- calls:
  - attempt: 1
    cause: entered
    desired:
      entries:
      - dependsOn:
        - web
        name: page
        object:
          apiVersion: v1
          data:
            greeting: hello
          kind: ConfigMap
          metadata:
            name: books-page
      - name: web
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: books-web
          spec:
            replicas: 1
            selector:
              matchLabels:
                app: web
            template:
              metadata:
                labels:
                  app: web
              spec:
                containers:
                - image: web:1
                  name: web
    entry: 1
    node: Running/root
    phase: Running
    requests: []
  ends:
  - succeeded
  objects:
  - Added default/books
- calls:
  - attempt: 1
    cause: entered
    desired:
      entries:
      - dependsOn:
        - web
        name: page
        object:
          apiVersion: v1
          data:
            greeting: hello
          kind: ConfigMap
          metadata:
            name: books-page
      - name: web
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: books-web
          spec:
            replicas: 1
            selector:
              matchLabels:
                app: web
            template:
              metadata:
                labels:
                  app: web
              spec:
                containers:
                - image: web:1
                  name: web
    entry: 1
    node: Running/root
    phase: Running
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/books
- calls:
  - attempt: 1
    cause: entered
    desired:
      entries:
      - dependsOn:
        - web
        name: page
        object:
          apiVersion: v1
          data:
            greeting: hello
          kind: ConfigMap
          metadata:
            name: books-page
      - name: web
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: books-web
          spec:
            replicas: 1
            selector:
              matchLabels:
                app: web
            template:
              metadata:
                labels:
                  app: web
              spec:
                containers:
                - image: web:1
                  name: web
    entry: 1
    node: Running/root
    phase: Running
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/books
