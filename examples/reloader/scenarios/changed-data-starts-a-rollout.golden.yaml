end:
  config: {}
  events: []
  objects:
  - apiVersion: apps/v1
    kind: Deployment
    metadata:
      labels:
        example.com/reload: "true"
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
            example.com/config-digest: 845a61ab8bd456f88514cc0d01190a9f3d6602df1e45a88e796d2499293bd2df
          labels:
            app: web
        spec:
          containers:
          - envFrom:
            - configMapRef:
                name: settings
            - secretRef:
                name: login
                optional: true
            image: nginx:1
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
    status: {}
  secrets: []
runs:
- calls:
  - again: at once
    attempt: 1
    phase: reload
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings
    - kubernetes: get secrets default/login
      name: read#secrets default/login
    requests: []
  - attempt: 1
    phase: reload
    requests:
    - body:
        spec:
          template:
            metadata:
              annotations:
                example.com/config-digest: aee5ddecab9f95e67e94c6516071b75a4c9a02745c424c7fe7b2682b89c48f6c
      force: true
      kubernetes: apply deployments.apps default/web
      name: roll
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - again: at once
    attempt: 1
    phase: reload
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings
    - kubernetes: get secrets default/login
      name: read#secrets default/login
    requests: []
  - attempt: 1
    phase: reload
    requests:
    - body:
        spec:
          template:
            metadata:
              annotations:
                example.com/config-digest: 50558847ac2af245bd3ac0f0f11d1a5315578e2115fdbe4af09090a0f1b8820d
      force: true
      kubernetes: apply deployments.apps default/web
      name: roll
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - again: at once
    attempt: 1
    phase: reload
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings
    - kubernetes: get secrets default/login
      name: read#secrets default/login
    requests: []
  - attempt: 1
    phase: reload
    requests:
    - body:
        spec:
          template:
            metadata:
              annotations:
                example.com/config-digest: 50558847ac2af245bd3ac0f0f11d1a5315578e2115fdbe4af09090a0f1b8820d
      force: true
      kubernetes: apply deployments.apps default/web
      name: roll
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - again: at once
    attempt: 1
    phase: reload
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings
    - kubernetes: get secrets default/login
      name: read#secrets default/login
    requests: []
  - attempt: 1
    phase: reload
    requests:
    - body:
        spec:
          template:
            metadata:
              annotations:
                example.com/config-digest: 845a61ab8bd456f88514cc0d01190a9f3d6602df1e45a88e796d2499293bd2df
      force: true
      kubernetes: apply deployments.apps default/web
      name: roll
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - again: at once
    attempt: 1
    phase: reload
    reads:
    - kubernetes: get configmaps default/settings
      name: read#configmaps default/settings
    - kubernetes: get secrets default/login
      name: read#secrets default/login
    requests: []
  - attempt: 1
    phase: reload
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/web
