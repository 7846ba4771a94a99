end:
  config: {}
  events:
  - "RunFailed: ResourceGeneric: entry \"Deployment.apps basket\": Progressing: ProgressDeadlineExceeded: the ReplicaSet has timed out"
  objects:
  - apiVersion: v1
    kind: Service
    metadata:
      name: basket
      namespace: shop
    spec:
      clusterIP: "10.102.49.8"
      clusterIPs:
      - "10.102.49.8"
      internalTrafficPolicy: Cluster
      ipFamilies:
      - IPv4
      ipFamilyPolicy: SingleStack
      ports:
      - port: 80
        protocol: TCP
        targetPort: 80
      selector:
        app: basket
      sessionAffinity: None
      type: ClusterIP
    status:
      loadBalancer: {}
  - apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: basket
      namespace: shop
    spec:
      progressDeadlineSeconds: 600
      replicas: 3
      revisionHistoryLimit: 10
      selector:
        matchLabels:
          app: basket
      strategy:
        rollingUpdate:
          maxSurge: 25%
          maxUnavailable: 25%
        type: RollingUpdate
      template:
        metadata:
          labels:
            app: basket
        spec:
          containers:
          - image: basket:1
            imagePullPolicy: IfNotPresent
            name: basket
            resources: {}
            terminationMessagePath: /dev/termination-log
            terminationMessagePolicy: File
          dnsPolicy: ClusterFirst
          restartPolicy: Always
          schedulerName: default-scheduler
          securityContext: {}
          terminationGracePeriodSeconds: 30
    status:
      conditions:
      - lastTransitionTime: null
        lastUpdateTime: null
        message: the ReplicaSet has timed out
        reason: ProgressDeadlineExceeded
        status: "False"
        type: Progressing
      observedGeneration: 1
      replicas: 3
      updatedReplicas: 3
  secrets: []
  sets:
  - members:
    - entry: Deployment.apps basket
      object: Deployment.apps shop/basket
      reason: "Progressing: ProgressDeadlineExceeded: the ReplicaSet has timed out"
      state: Failed
    - entry: Deployment.apps web
      object: Deployment.apps shop/web
      reason: "waits for Deployment.apps basket: Progressing: ProgressDeadlineExceeded: the ReplicaSet has timed out"
      state: Blocked
      waitsFor: Deployment.apps basket
    objects: 3
    owner: Application shop/shop
    ownerGeneration: 1
    ready: 1
    state: Failed
    waitingFor: "Deployment.apps shop/basket: Progressing: ProgressDeadlineExceeded: the ReplicaSet has timed out"
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - kubernetes: list configmaps shop/
      labelSelector: >-
        manifests.configurator.dev/application=shop,manifests.configurator.dev/revision=1
      name: manifests
  - attempt: 1
    desired:
      entries:
      - dependsOn:
        - Service basket
        - Deployment.apps basket
        name: Deployment.apps web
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
                labels:
                  app: web
              spec:
                containers:
                - env:
                  - name: BASKET_ADDR
                    value: basket:80
                  image: web:1
                  name: web
      - name: Service basket
        object:
          apiVersion: v1
          kind: Service
          metadata:
            name: basket
          spec:
            ports:
            - port: 80
            selector:
              app: basket
      - name: Deployment.apps basket
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: basket
          spec:
            replicas: 3
            selector:
              matchLabels:
                app: basket
            template:
              metadata:
                labels:
                  app: basket
              spec:
                containers:
                - image: basket:1
                  name: basket
      terminationPolicyAt: .spec.terminationPolicy
    phase: apply
    requests: []
  ends:
  - "failed permanently at attempt 1: ResourceGeneric: entry \"Deployment.apps basket\": Progressing: ProgressDeadlineExceeded: the ReplicaSet has timed out"
  objects:
  - Added shop/shop
