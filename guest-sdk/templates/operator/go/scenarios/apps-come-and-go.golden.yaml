end:
  config:
    basic/apps.default.web: nginx:1
  events: []
  objects:
  - apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
      namespace: default
      ownerReferences:
      - apiVersion: example.org/v1
        controller: true
        kind: App
        name: web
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
          - image: nginx:1
            imagePullPolicy: IfNotPresent
            name: app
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
    objects: 1
    owner: App default/web
    ownerGeneration: 1
    ready: 1
    state: Ready
    waitingFor: ""
runs:
- calls:
  - again: at once
    attempt: 1
    phase: reconcile
    reads:
    - extension: configurator.dev/member get deployment
      name: read#member deployment
    requests: []
  - attempt: 1
    desired:
      entries:
      - name: deployment
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: old
            ownerReferences:
            - apiVersion: example.org/v1
              controller: true
              kind: App
              name: old
              uid: b4d71bd5-8e98-42b8-917b-570bf5fa0fb9
          spec:
            replicas: 2
            selector:
              matchLabels:
                app: old
            strategy: {}
            template:
              metadata:
                labels:
                  app: old
              spec:
                containers:
                - image: nginx:1
                  name: app
                  resources: {}
          status: {}
    phase: reconcile
    requests:
    - config:
        put basic apps.default.old: nginx:1
      name: publish
    statuses:
    - conditions:
      - lastTransitionTime: "2026-01-31T08:00:00Z"
        message: ""
        observedGeneration: 1
        reason: Waiting
        status: "False"
        type: Available
  - again: at once
    attempt: 1
    phase: reconcile
    reads:
    - extension: configurator.dev/member get deployment
      name: read#member deployment
    requests: []
  - attempt: 1
    desired:
      entries:
      - name: deployment
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: old
            ownerReferences:
            - apiVersion: example.org/v1
              controller: true
              kind: App
              name: old
              uid: b4d71bd5-8e98-42b8-917b-570bf5fa0fb9
          spec:
            replicas: 2
            selector:
              matchLabels:
                app: old
            strategy: {}
            template:
              metadata:
                labels:
                  app: old
              spec:
                containers:
                - image: nginx:1
                  name: app
                  resources: {}
          status: {}
    phase: reconcile
    requests:
    - config:
        put basic apps.default.old: nginx:1
      name: publish
    statuses:
    - conditions:
      - lastTransitionTime: "2026-01-31T08:00:00Z"
        message: ""
        observedGeneration: 1
        reason: Waiting
        status: "False"
        type: Available
  ends:
  - waits for members of its set
  objects:
  - Added default/old
- calls:
  - again: at once
    attempt: 1
    phase: reconcile
    reads:
    - extension: configurator.dev/member get deployment
      name: read#member deployment
    requests: []
  - attempt: 1
    desired:
      entries:
      - name: deployment
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: web
            ownerReferences:
            - apiVersion: example.org/v1
              controller: true
              kind: App
              name: web
              uid: ca5dc712-7763-48c8-91b9-23e62ed59fea
          spec:
            replicas: 1
            selector:
              matchLabels:
                app: web
            strategy: {}
            template:
              metadata:
                labels:
                  app: web
              spec:
                containers:
                - image: nginx:1
                  name: app
                  resources: {}
          status: {}
    phase: reconcile
    requests:
    - config:
        put basic apps.default.web: nginx:1
      name: publish
    statuses:
    - conditions:
      - lastTransitionTime: "2026-01-31T08:00:00Z"
        message: ""
        observedGeneration: 1
        reason: Waiting
        status: "False"
        type: Available
  - again: at once
    attempt: 1
    phase: reconcile
    reads:
    - extension: configurator.dev/member get deployment
      name: read#member deployment
    requests: []
  - attempt: 1
    desired:
      entries:
      - name: deployment
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: web
            ownerReferences:
            - apiVersion: example.org/v1
              controller: true
              kind: App
              name: web
              uid: ca5dc712-7763-48c8-91b9-23e62ed59fea
          spec:
            replicas: 1
            selector:
              matchLabels:
                app: web
            strategy: {}
            template:
              metadata:
                labels:
                  app: web
              spec:
                containers:
                - image: nginx:1
                  name: app
                  resources: {}
          status: {}
    phase: reconcile
    requests:
    - config:
        put basic apps.default.web: nginx:1
      name: publish
    statuses:
    - conditions:
      - lastTransitionTime: "2026-01-31T08:00:00Z"
        message: ""
        observedGeneration: 1
        reason: Waiting
        status: "False"
        type: Available
  - again: at once
    attempt: 1
    phase: reconcile
    reads:
    - extension: configurator.dev/member get deployment
      name: read#member deployment
    requests: []
  - attempt: 1
    desired:
      entries:
      - name: deployment
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: web
            ownerReferences:
            - apiVersion: example.org/v1
              controller: true
              kind: App
              name: web
              uid: ca5dc712-7763-48c8-91b9-23e62ed59fea
          spec:
            replicas: 1
            selector:
              matchLabels:
                app: web
            strategy: {}
            template:
              metadata:
                labels:
                  app: web
              spec:
                containers:
                - image: nginx:1
                  name: app
                  resources: {}
          status: {}
    phase: reconcile
    requests:
    - config:
        put basic apps.default.web: nginx:1
      name: publish
    statuses:
    - conditions:
      - lastTransitionTime: "2026-01-31T08:00:08Z"
        message: ""
        observedGeneration: 1
        reason: Running
        status: "True"
        type: Available
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - attempt: 1
    phase: cleanup
    requests:
    - config: delete basic apps.default.old
      name: unpublish
  chain: deletion
  ends:
  - succeeded
  objects:
  - Deleted default/old
- calls:
  - again: at once
    attempt: 1
    phase: reconcile
    reads:
    - extension: configurator.dev/member get deployment
      name: read#member deployment
    requests: []
  - attempt: 1
    desired:
      entries:
      - name: deployment
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: web
            ownerReferences:
            - apiVersion: example.org/v1
              controller: true
              kind: App
              name: web
              uid: ca5dc712-7763-48c8-91b9-23e62ed59fea
          spec:
            replicas: 1
            selector:
              matchLabels:
                app: web
            strategy: {}
            template:
              metadata:
                labels:
                  app: web
              spec:
                containers:
                - image: nginx:1
                  name: app
                  resources: {}
          status: {}
    phase: reconcile
    requests:
    - config:
        put basic apps.default.web: nginx:1
      name: publish
    statuses:
    - conditions:
      - lastTransitionTime: "2026-01-31T08:00:08Z"
        message: ""
        observedGeneration: 1
        reason: Running
        status: "True"
        type: Available
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - again: at once
    attempt: 1
    phase: reconcile
    reads:
    - extension: configurator.dev/member get deployment
      name: read#member deployment
    requests: []
  - attempt: 1
    desired:
      entries:
      - name: deployment
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: web
            ownerReferences:
            - apiVersion: example.org/v1
              controller: true
              kind: App
              name: web
              uid: ca5dc712-7763-48c8-91b9-23e62ed59fea
          spec:
            replicas: 1
            selector:
              matchLabels:
                app: web
            strategy: {}
            template:
              metadata:
                labels:
                  app: web
              spec:
                containers:
                - image: nginx:1
                  name: app
                  resources: {}
          status: {}
    phase: reconcile
    requests:
    - config:
        put basic apps.default.web: nginx:1
      name: publish
    statuses:
    - conditions:
      - lastTransitionTime: "2026-01-31T08:00:08Z"
        message: ""
        observedGeneration: 1
        reason: Running
        status: "True"
        type: Available
  ends:
  - succeeded
  objects:
  - Resync default/web
