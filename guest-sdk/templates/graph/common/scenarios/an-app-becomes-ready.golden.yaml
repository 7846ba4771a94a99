end:
  config: {}
  events: []
  objects:
  - apiVersion: v1
    kind: Service
    metadata:
      name: web
      namespace: default
    spec:
      clusterIP: "10.106.2.141"
      clusterIPs:
      - "10.106.2.141"
      internalTrafficPolicy: Cluster
      ipFamilies:
      - IPv4
      ipFamilyPolicy: SingleStack
      ports:
      - port: 80
        protocol: TCP
        targetPort: 80
      selector:
        app: web
      sessionAffinity: None
      type: ClusterIP
    status:
      loadBalancer: {}
  - apiVersion: apps/v1
    kind: Deployment
    metadata:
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
    objects: 2
    owner: App default/web
    ownerGeneration: 1
    ready: 2
    state: Ready
    waitingFor: ""
runs:
- calls:
  - attempt: 1
    desired:
      entries:
      - name: deployment
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: web
            namespace: default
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
                - image: nginx:1
                  name: app
      - dependsOn:
        - deployment
        name: service
        object:
          apiVersion: v1
          kind: Service
          metadata:
            name: web
            namespace: default
          spec:
            ports:
            - port: 80
            selector:
              app: web
    phase: root
    requests: []
  ends:
  - succeeded
  objects:
  - Added default/web
