end:
  config: {}
  events: []
  objects:
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      name: open
      namespace: default
  - apiVersion: apps/v1
    kind: Deployment
    metadata:
      annotations:
        deployment.kubernetes.io/revision: "1"
      name: web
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
          annotations:
            workloads.configurator.dev/ready-after: 1m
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
      availableReplicas: 1
      conditions:
      - lastTransitionTime: "2026-01-31T08:01:00Z"
        lastUpdateTime: "2026-01-31T08:01:00Z"
        message: Deployment has minimum availability.
        reason: MinimumReplicasAvailable
        status: "True"
        type: Available
      - lastTransitionTime: "2026-01-31T08:00:00Z"
        lastUpdateTime: "2026-01-31T08:01:00Z"
        message: ReplicaSet "web-sphxdn9hw8" has successfully progressed.
        reason: NewReplicaSetAvailable
        status: "True"
        type: Progressing
      observedGeneration: 1
      readyReplicas: 1
      replicas: 1
      terminatingReplicas: 0
      updatedReplicas: 1
  secrets: []
  sets:
  - members: []
    objects: 2
    owner: ConfigMap default/shop
    ownerGeneration: 0
    ready: 2
    state: Ready
    waitingFor: ""
runs:
- calls:
  - attempt: 1
    desired:
      entries:
      - dependsOn:
        - web
        name: open
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: open
      - name: web
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: web
          spec:
            selector:
              matchLabels:
                app: web
            template:
              metadata:
                annotations:
                  workloads.configurator.dev/ready-after: 1m
                labels:
                  app: web
              spec:
                containers:
                - image: web
                  name: web
    phase: root
    requests: []
  ends:
  - waits for members of its set
  objects:
  - Added default/shop
- calls:
  - attempt: 1
    desired:
      entries:
      - dependsOn:
        - web
        name: open
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: open
      - name: web
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: web
          spec:
            selector:
              matchLabels:
                app: web
            template:
              metadata:
                annotations:
                  workloads.configurator.dev/ready-after: 1m
                labels:
                  app: web
              spec:
                containers:
                - image: web
                  name: web
    phase: root
    requests: []
  ends:
  - succeeded
  objects:
  - Modified default/shop
