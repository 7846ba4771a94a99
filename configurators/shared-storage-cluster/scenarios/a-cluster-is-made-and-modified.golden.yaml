end:
  config: {}
  events:
  - "FlowCompleted: the flow CreateSharedStorageCluster is done"
  - "FlowCompleted: the flow ModifyClass is done"
  - "FlowCompleted: the flow RebuildPods is done"
  - "FlowStarted: the flow CreateSharedStorageCluster has started"
  - "FlowStarted: the flow ModifyClass has started"
  - "FlowStarted: the flow RebuildPods has started"
  - "PhaseEntered: Creating → Running"
  - "PhaseEntered: Init → Creating"
  - "PhaseEntered: Running → ModifyClass"
  - "PhaseEntered: the object starts in Init"
  objects:
  - apiVersion: v1
    data:
      TOPOLOGY: db-topology
    kind: ConfigMap
    metadata:
      labels:
        db.example.org/cluster: db
      name: db-manager
      namespace: default
      ownerReferences:
      - apiVersion: db.example.org/v1
        controller: true
        kind: SharedStorageCluster
        name: db
  - apiVersion: v1
    data:
      CLUSTER_ID: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
      CLUSTER_NAME: db
      PASSWORD_SECRET: db-default.db
      PORT: "5432"
    kind: ConfigMap
    metadata:
      labels:
        db.example.org/cluster: db
      name: db-meta
      namespace: default
      ownerReferences:
      - apiVersion: db.example.org/v1
        controller: true
        kind: SharedStorageCluster
        name: db
  - apiVersion: v1
    data:
      ro: db-ro-0
      rw: db-rw
    kind: ConfigMap
    metadata:
      labels:
        db.example.org/cluster: db
      name: db-topology
      namespace: default
      ownerReferences:
      - apiVersion: db.example.org/v1
        controller: true
        kind: SharedStorageCluster
        name: db
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      labels:
        db.example.org/cluster: db
      name: db-data
      namespace: default
      ownerReferences:
      - apiVersion: db.example.org/v1
        controller: true
        kind: SharedStorageCluster
        name: db
    spec:
      accessModes:
      - ReadWriteMany
      resources:
        requests:
          storage: 10Gi
      storageClassName: shared
      volumeMode: Filesystem
    status:
      capacity:
        storage: 10Gi
      phase: Bound
  - apiVersion: v1
    kind: Pod
    metadata:
      labels:
        db.example.org/cluster: db
        db.example.org/role: manager
      name: db-manager
      namespace: default
      ownerReferences:
      - apiVersion: db.example.org/v1
        controller: true
        kind: SharedStorageCluster
        name: db
    spec:
      containers:
      - envFrom:
        - configMapRef:
            name: db-manager
        image: registry.example.org/cluster-manager:1
        imagePullPolicy: IfNotPresent
        name: manager
        resources: {}
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
      dnsPolicy: ClusterFirst
      enableServiceLinks: true
      preemptionPolicy: PreemptLowerPriority
      priority: 0
      restartPolicy: Always
      schedulerName: default-scheduler
      securityContext: {}
      terminationGracePeriodSeconds: 30
      tolerations:
      - effect: NoExecute
        key: node.kubernetes.io/not-ready
        operator: Exists
        tolerationSeconds: 300
      - effect: NoExecute
        key: node.kubernetes.io/unreachable
        operator: Exists
        tolerationSeconds: 300
    status:
      conditions:
      - lastProbeTime: null
        lastTransitionTime: null
        status: "True"
        type: Ready
      phase: Running
      qosClass: BestEffort
  - apiVersion: v1
    kind: Pod
    metadata:
      annotations:
        db.example.org/made-for: large 1.0.0
      labels:
        db.example.org/cluster: db
        db.example.org/role: ro
      name: db-ro-0
      namespace: default
      ownerReferences:
      - apiVersion: db.example.org/v1
        controller: true
        kind: SharedStorageCluster
        name: db
    spec:
      containers:
      - args:
        - --role
        - ro
        envFrom:
        - configMapRef:
            name: db-meta
        image: registry.example.org/shared-db:1.0.0
        imagePullPolicy: IfNotPresent
        name: database
        resources:
          limits:
            memory: 32Gi
          requests:
            cpu: "8"
            memory: 32Gi
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
        volumeMounts:
        - mountPath: /data
          name: data
      dnsPolicy: ClusterFirst
      enableServiceLinks: true
      preemptionPolicy: PreemptLowerPriority
      priority: 0
      restartPolicy: Always
      schedulerName: default-scheduler
      securityContext: {}
      terminationGracePeriodSeconds: 30
      tolerations:
      - effect: NoExecute
        key: node.kubernetes.io/not-ready
        operator: Exists
        tolerationSeconds: 300
      - effect: NoExecute
        key: node.kubernetes.io/unreachable
        operator: Exists
        tolerationSeconds: 300
      volumes:
      - name: data
        persistentVolumeClaim:
          claimName: db-data
    status:
      conditions:
      - lastProbeTime: null
        lastTransitionTime: null
        status: "True"
        type: Ready
      phase: Running
      qosClass: Burstable
  - apiVersion: v1
    kind: Pod
    metadata:
      annotations:
        db.example.org/made-for: large 1.0.0
      labels:
        db.example.org/cluster: db
        db.example.org/role: rw
      name: db-rw
      namespace: default
      ownerReferences:
      - apiVersion: db.example.org/v1
        controller: true
        kind: SharedStorageCluster
        name: db
    spec:
      containers:
      - args:
        - --role
        - rw
        envFrom:
        - configMapRef:
            name: db-meta
        image: registry.example.org/shared-db:1.0.0
        imagePullPolicy: IfNotPresent
        name: database
        resources:
          limits:
            memory: 32Gi
          requests:
            cpu: "8"
            memory: 32Gi
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
        volumeMounts:
        - mountPath: /data
          name: data
      dnsPolicy: ClusterFirst
      enableServiceLinks: true
      preemptionPolicy: PreemptLowerPriority
      priority: 0
      restartPolicy: Always
      schedulerName: default-scheduler
      securityContext: {}
      terminationGracePeriodSeconds: 30
      tolerations:
      - effect: NoExecute
        key: node.kubernetes.io/not-ready
        operator: Exists
        tolerationSeconds: 300
      - effect: NoExecute
        key: node.kubernetes.io/unreachable
        operator: Exists
        tolerationSeconds: 300
      volumes:
      - name: data
        persistentVolumeClaim:
          claimName: db-data
    status:
      conditions:
      - lastProbeTime: null
        lastTransitionTime: null
        status: "True"
        type: Ready
      phase: Running
      qosClass: Burstable
  - apiVersion: v1
    kind: Service
    metadata:
      labels:
        db.example.org/cluster: db
      name: db-ro
      namespace: default
      ownerReferences:
      - apiVersion: db.example.org/v1
        controller: true
        kind: SharedStorageCluster
        name: db
    spec:
      clusterIP: "10.111.163.162"
      clusterIPs:
      - "10.111.163.162"
      internalTrafficPolicy: Cluster
      ipFamilies:
      - IPv4
      ipFamilyPolicy: SingleStack
      ports:
      - name: database
        port: 5432
        protocol: TCP
        targetPort: 5432
      selector:
        db.example.org/cluster: db
        db.example.org/role: ro
      sessionAffinity: None
      type: ClusterIP
    status:
      loadBalancer: {}
  - apiVersion: v1
    kind: Service
    metadata:
      labels:
        db.example.org/cluster: db
      name: db-rw
      namespace: default
      ownerReferences:
      - apiVersion: db.example.org/v1
        controller: true
        kind: SharedStorageCluster
        name: db
    spec:
      clusterIP: "10.108.199.233"
      clusterIPs:
      - "10.108.199.233"
      internalTrafficPolicy: Cluster
      ipFamilies:
      - IPv4
      ipFamilyPolicy: SingleStack
      ports:
      - name: database
        port: 5432
        protocol: TCP
        targetPort: 5432
      selector:
        db.example.org/cluster: db
        db.example.org/role: rw
      sessionAffinity: None
      type: ClusterIP
    status:
      loadBalancer: {}
  - apiVersion: db.example.org/v1
    kind: SharedStorageCluster
    metadata:
      finalizers:
      - configurator.dev/shared-storage-cluster
      name: db
      namespace: default
    spec:
      classInfo:
        className: large
      roReplicas: 1
      storage:
        size: 10Gi
      version: "1.0.0"
    status:
      classInfo:
        className: large
      clusterStatus: Running
      endpoints:
        ro: db-ro.default.svc:5432
        rw: db-rw.default.svc:5432
      roReplicas: 1
      state:
        Creating:
          done: true
          endTime: "2026-01-31T08:00:16.000Z"
          isRecorded: true
          startTime: "2026-01-31T08:00:00.000Z"
          state:
            AddToClusterManager:
              done: true
              endTime: "2026-01-31T08:00:16.000Z"
              startTime: "2026-01-31T08:00:16.000Z"
            CreateClusterManager:
              done: true
              endTime: "2026-01-31T08:00:16.000Z"
              progress:
                message: 2 are ready
                percent: 100
              startTime: "2026-01-31T08:00:12.000Z"
            CreateRoPods:
              done: true
              endTime: "2026-01-31T08:00:12.000Z"
              progress:
                message: 1 are ready
                percent: 100
              startTime: "2026-01-31T08:00:08.000Z"
            CreateRwPod:
              done: true
              endTime: "2026-01-31T08:00:08.000Z"
              progress:
                message: 1 are ready
                percent: 100
              startTime: "2026-01-31T08:00:04.000Z"
            InitMeta:
              done: true
              endTime: "2026-01-31T08:00:00.000Z"
              startTime: "2026-01-31T08:00:00.000Z"
            PrepareStorage:
              done: true
              endTime: "2026-01-31T08:00:04.000Z"
              progress:
                message: 1 are ready
                percent: 100
              startTime: "2026-01-31T08:00:00.000Z"
            UpdateRunningStatus:
              done: true
              endTime: "2026-01-31T08:00:16.000Z"
              startTime: "2026-01-31T08:00:16.000Z"
          visit: 2
        ModifyClass:
          done: true
          endTime: "2026-01-31T08:00:28.000Z"
          isRecorded: true
          startTime: "2026-01-31T08:00:20.000Z"
          state:
            RebuildPods:
              done: true
              endTime: "2026-01-31T08:00:28.000Z"
              isRecorded: true
              startTime: "2026-01-31T08:00:20.000Z"
              state:
                AddToClusterManager:
                  done: true
                  endTime: "2026-01-31T08:00:28.000Z"
                  startTime: "2026-01-31T08:00:28.000Z"
                Plan:
                  done: true
                  endTime: "2026-01-31T08:00:20.000Z"
                  startTime: "2026-01-31T08:00:20.000Z"
                RebuildRoPods:
                  done: true
                  endTime: "2026-01-31T08:00:24.000Z"
                  progress:
                    message: 1 recreated
                    percent: 100
                  startTime: "2026-01-31T08:00:20.000Z"
                RebuildRwPod:
                  done: true
                  endTime: "2026-01-31T08:00:28.000Z"
                  progress:
                    message: 1 recreated
                    percent: 100
                  startTime: "2026-01-31T08:00:24.000Z"
            UpdateRunningStatus:
              done: true
              endTime: "2026-01-31T08:00:28.000Z"
              startTime: "2026-01-31T08:00:28.000Z"
          visit: 4
      storage:
        size: 10Gi
      version: "1.0.0"
  secrets:
  - db-default.db
runs:
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Init/checkInstall
    phase: Init
    requests: []
  ends:
  - succeeded
  objects:
  - Added default/db
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Init/checkInstall
    phase: Init
    requests: []
  ends:
  - succeeded
  objects:
  - Added default/db
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/InitMeta
    output:
      className: small
      roReplicas: 1
      storage: 10Gi
      version: "1.0.0"
    phase: Creating
    requests:
    - name: password
      secret: create db-default.db
    - body:
        apiVersion: v1
        data:
          CLUSTER_ID: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
          CLUSTER_NAME: db
          PASSWORD_SECRET: db-default.db
          PORT: "5432"
        kind: ConfigMap
        metadata:
          labels:
            db.example.org/cluster: db
          name: db-meta
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
      force: true
      kubernetes: apply configmaps default/db-meta
      name: settings
  ends:
  - succeeded
  objects:
  - Added default/db
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Creating/PrepareStorage
    phase: Creating
    requests:
    - body:
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata:
          labels:
            db.example.org/cluster: db
          name: db-data
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          accessModes:
          - ReadWriteMany
          resources:
            requests:
              storage: 10Gi
          storageClassName: shared
      force: true
      kubernetes: apply persistentvolumeclaims default/db-data
      name: persistentvolumeclaims/db-data
  ends:
  - succeeded
  objects:
  - Added default/db
- calls:
  - attempt: 1
    cause: again
    entry: 2
    node: Creating/PrepareStorage
    phase: Creating
    progress: "0 %: 0 of 1 are ready"
    requests: []
    wait:
      after: null
      objects:
      - persistentvolumeclaims default/db-data
      signals: []
  ends:
  - succeeded
  objects:
  - Added default/db
- calls:
  - again: at once
    attempt: 1
    cause: changed persistentvolumeclaims default/db-data
    entry: 3
    node: Creating/PrepareStorage
    phase: Creating
    requests:
    - body:
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata:
          labels:
            db.example.org/cluster: db
          name: db-data
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          accessModes:
          - ReadWriteMany
          resources:
            requests:
              storage: 10Gi
          storageClassName: shared
      force: true
      kubernetes: apply persistentvolumeclaims default/db-data
      name: persistentvolumeclaims/db-data
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: again
    entry: 4
    node: Creating/PrepareStorage
    phase: Creating
    progress: "0 %: 0 of 1 are ready"
    requests: []
    wait:
      after: null
      objects:
      - persistentvolumeclaims default/db-data
      signals: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: changed persistentvolumeclaims default/db-data
    entry: 5
    node: Creating/PrepareStorage
    phase: Creating
    requests:
    - body:
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata:
          labels:
            db.example.org/cluster: db
          name: db-data
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          accessModes:
          - ReadWriteMany
          resources:
            requests:
              storage: 10Gi
          storageClassName: shared
      force: true
      kubernetes: apply persistentvolumeclaims default/db-data
      name: persistentvolumeclaims/db-data
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: again
    entry: 6
    node: Creating/PrepareStorage
    phase: Creating
    progress: "100 %: 1 are ready"
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Creating/CreateRwPod
    phase: Creating
    requests:
    - body:
        apiVersion: v1
        kind: Pod
        metadata:
          annotations:
            db.example.org/made-for: small 1.0.0
          labels:
            db.example.org/cluster: db
            db.example.org/role: rw
          name: db-rw
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          containers:
          - args:
            - --role
            - rw
            envFrom:
            - configMapRef:
                name: db-meta
            image: registry.example.org/shared-db:1.0.0
            name: database
            resources:
              limits:
                memory: 1Gi
              requests:
                cpu: 500m
                memory: 1Gi
            volumeMounts:
            - mountPath: /data
              name: data
          volumes:
          - name: data
            persistentVolumeClaim:
              claimName: db-data
      force: true
      kubernetes: apply pods default/db-rw
      name: pods/db-rw
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: again
    entry: 2
    node: Creating/CreateRwPod
    phase: Creating
    progress: "0 %: 0 of 1 are ready"
    requests: []
    wait:
      after: null
      objects:
      - pods default/db-rw
      signals: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: changed pods default/db-rw
    entry: 3
    node: Creating/CreateRwPod
    phase: Creating
    requests:
    - body:
        apiVersion: v1
        kind: Pod
        metadata:
          annotations:
            db.example.org/made-for: small 1.0.0
          labels:
            db.example.org/cluster: db
            db.example.org/role: rw
          name: db-rw
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          containers:
          - args:
            - --role
            - rw
            envFrom:
            - configMapRef:
                name: db-meta
            image: registry.example.org/shared-db:1.0.0
            name: database
            resources:
              limits:
                memory: 1Gi
              requests:
                cpu: 500m
                memory: 1Gi
            volumeMounts:
            - mountPath: /data
              name: data
          volumes:
          - name: data
            persistentVolumeClaim:
              claimName: db-data
      force: true
      kubernetes: apply pods default/db-rw
      name: pods/db-rw
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: again
    entry: 4
    node: Creating/CreateRwPod
    phase: Creating
    progress: "0 %: 0 of 1 are ready"
    requests: []
    wait:
      after: null
      objects:
      - pods default/db-rw
      signals: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: changed pods default/db-rw
    entry: 5
    node: Creating/CreateRwPod
    phase: Creating
    requests:
    - body:
        apiVersion: v1
        kind: Pod
        metadata:
          annotations:
            db.example.org/made-for: small 1.0.0
          labels:
            db.example.org/cluster: db
            db.example.org/role: rw
          name: db-rw
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          containers:
          - args:
            - --role
            - rw
            envFrom:
            - configMapRef:
                name: db-meta
            image: registry.example.org/shared-db:1.0.0
            name: database
            resources:
              limits:
                memory: 1Gi
              requests:
                cpu: 500m
                memory: 1Gi
            volumeMounts:
            - mountPath: /data
              name: data
          volumes:
          - name: data
            persistentVolumeClaim:
              claimName: db-data
      force: true
      kubernetes: apply pods default/db-rw
      name: pods/db-rw
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: again
    entry: 6
    node: Creating/CreateRwPod
    phase: Creating
    progress: "100 %: 1 are ready"
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Creating/CreateRoPods
    phase: Creating
    requests:
    - body:
        apiVersion: v1
        kind: Pod
        metadata:
          annotations:
            db.example.org/made-for: small 1.0.0
          labels:
            db.example.org/cluster: db
            db.example.org/role: ro
          name: db-ro-0
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          containers:
          - args:
            - --role
            - ro
            envFrom:
            - configMapRef:
                name: db-meta
            image: registry.example.org/shared-db:1.0.0
            name: database
            resources:
              limits:
                memory: 1Gi
              requests:
                cpu: 500m
                memory: 1Gi
            volumeMounts:
            - mountPath: /data
              name: data
          volumes:
          - name: data
            persistentVolumeClaim:
              claimName: db-data
      force: true
      kubernetes: apply pods default/db-ro-0
      name: pods/db-ro-0
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: again
    entry: 2
    node: Creating/CreateRoPods
    phase: Creating
    progress: "0 %: 0 of 1 are ready"
    requests: []
    wait:
      after: null
      objects:
      - pods default/db-ro-0
      signals: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: changed pods default/db-ro-0
    entry: 3
    node: Creating/CreateRoPods
    phase: Creating
    requests:
    - body:
        apiVersion: v1
        kind: Pod
        metadata:
          annotations:
            db.example.org/made-for: small 1.0.0
          labels:
            db.example.org/cluster: db
            db.example.org/role: ro
          name: db-ro-0
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          containers:
          - args:
            - --role
            - ro
            envFrom:
            - configMapRef:
                name: db-meta
            image: registry.example.org/shared-db:1.0.0
            name: database
            resources:
              limits:
                memory: 1Gi
              requests:
                cpu: 500m
                memory: 1Gi
            volumeMounts:
            - mountPath: /data
              name: data
          volumes:
          - name: data
            persistentVolumeClaim:
              claimName: db-data
      force: true
      kubernetes: apply pods default/db-ro-0
      name: pods/db-ro-0
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: again
    entry: 4
    node: Creating/CreateRoPods
    phase: Creating
    progress: "0 %: 0 of 1 are ready"
    requests: []
    wait:
      after: null
      objects:
      - pods default/db-ro-0
      signals: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: changed pods default/db-ro-0
    entry: 5
    node: Creating/CreateRoPods
    phase: Creating
    requests:
    - body:
        apiVersion: v1
        kind: Pod
        metadata:
          annotations:
            db.example.org/made-for: small 1.0.0
          labels:
            db.example.org/cluster: db
            db.example.org/role: ro
          name: db-ro-0
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          containers:
          - args:
            - --role
            - ro
            envFrom:
            - configMapRef:
                name: db-meta
            image: registry.example.org/shared-db:1.0.0
            name: database
            resources:
              limits:
                memory: 1Gi
              requests:
                cpu: 500m
                memory: 1Gi
            volumeMounts:
            - mountPath: /data
              name: data
          volumes:
          - name: data
            persistentVolumeClaim:
              claimName: db-data
      force: true
      kubernetes: apply pods default/db-ro-0
      name: pods/db-ro-0
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: again
    entry: 6
    node: Creating/CreateRoPods
    phase: Creating
    progress: "100 %: 1 are ready"
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Creating/CreateClusterManager
    phase: Creating
    requests:
    - body:
        apiVersion: v1
        data:
          TOPOLOGY: db-topology
        kind: ConfigMap
        metadata:
          labels:
            db.example.org/cluster: db
          name: db-manager
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
      force: true
      kubernetes: apply configmaps default/db-manager
      name: configmaps/db-manager
    - body:
        apiVersion: v1
        kind: Pod
        metadata:
          labels:
            db.example.org/cluster: db
            db.example.org/role: manager
          name: db-manager
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          containers:
          - envFrom:
            - configMapRef:
                name: db-manager
            image: registry.example.org/cluster-manager:1
            name: manager
      force: true
      kubernetes: apply pods default/db-manager
      name: pods/db-manager
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: again
    entry: 2
    node: Creating/CreateClusterManager
    phase: Creating
    progress: "50 %: 1 of 2 are ready"
    requests: []
    wait:
      after: null
      objects:
      - pods default/db-manager
      signals: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: changed pods default/db-manager
    entry: 3
    node: Creating/CreateClusterManager
    phase: Creating
    requests:
    - body:
        apiVersion: v1
        data:
          TOPOLOGY: db-topology
        kind: ConfigMap
        metadata:
          labels:
            db.example.org/cluster: db
          name: db-manager
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
      force: true
      kubernetes: apply configmaps default/db-manager
      name: configmaps/db-manager
    - body:
        apiVersion: v1
        kind: Pod
        metadata:
          labels:
            db.example.org/cluster: db
            db.example.org/role: manager
          name: db-manager
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          containers:
          - envFrom:
            - configMapRef:
                name: db-manager
            image: registry.example.org/cluster-manager:1
            name: manager
      force: true
      kubernetes: apply pods default/db-manager
      name: pods/db-manager
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: again
    entry: 4
    node: Creating/CreateClusterManager
    phase: Creating
    progress: "50 %: 1 of 2 are ready"
    requests: []
    wait:
      after: null
      objects:
      - pods default/db-manager
      signals: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: changed pods default/db-manager
    entry: 5
    node: Creating/CreateClusterManager
    phase: Creating
    requests:
    - body:
        apiVersion: v1
        data:
          TOPOLOGY: db-topology
        kind: ConfigMap
        metadata:
          labels:
            db.example.org/cluster: db
          name: db-manager
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
      force: true
      kubernetes: apply configmaps default/db-manager
      name: configmaps/db-manager
    - body:
        apiVersion: v1
        kind: Pod
        metadata:
          labels:
            db.example.org/cluster: db
            db.example.org/role: manager
          name: db-manager
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          containers:
          - envFrom:
            - configMapRef:
                name: db-manager
            image: registry.example.org/cluster-manager:1
            name: manager
      force: true
      kubernetes: apply pods default/db-manager
      name: pods/db-manager
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: again
    entry: 6
    node: Creating/CreateClusterManager
    phase: Creating
    progress: "100 %: 2 are ready"
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/AddToClusterManager
    phase: Creating
    requests:
    - body:
        apiVersion: v1
        data:
          ro: db-ro-0
          rw: db-rw
        kind: ConfigMap
        metadata:
          labels:
            db.example.org/cluster: db
          name: db-topology
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
      force: true
      kubernetes: apply configmaps default/db-topology
      name: topology
    - body:
        apiVersion: v1
        kind: Service
        metadata:
          labels:
            db.example.org/cluster: db
          name: db-rw
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          ports:
          - name: database
            port: 5432
          selector:
            db.example.org/cluster: db
            db.example.org/role: rw
      force: true
      kubernetes: apply services default/db-rw
      name: service/rw
    - body:
        apiVersion: v1
        kind: Service
        metadata:
          labels:
            db.example.org/cluster: db
          name: db-ro
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          ports:
          - name: database
            port: 5432
          selector:
            db.example.org/cluster: db
            db.example.org/role: ro
      force: true
      kubernetes: apply services default/db-ro
      name: service/ro
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Creating/UpdateRunningStatus
    phase: Creating
    requests: []
    statuses:
    - classInfo:
        className: small
      endpoints:
        ro: db-ro.default.svc:5432
        rw: db-rw.default.svc:5432
      roReplicas: 1
      storage:
        size: 10Gi
      version: "1.0.0"
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Running/checkUpgrade
    phase: Running
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Running/checkUpgrade
    phase: Running
    requests: []
  ends:
  - succeeded
  objects:
  - Modified default/db
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Running/checkUpgrade
    phase: Running
    requests: []
  ends:
  - succeeded
  objects:
  - Modified default/db
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: ModifyClass/RebuildPods/Plan
    output:
      className: large
      roReplicas: 1
      storage: 10Gi
      version: "1.0.0"
    phase: ModifyClass
    requests: []
  ends:
  - succeeded
  objects:
  - Modified default/db
- calls:
  - again: at once
    attempt: 1
    cause: entered
    data: 0
    entry: 1
    node: ModifyClass/RebuildPods/RebuildRoPods
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests:
    - kubernetes: get pods default/db-ro-0
      name: old
      onError: CatchError
  ends:
  - succeeded
  objects:
  - Modified default/db
- calls:
  - again: at once
    attempt: 1
    cause: again
    data: 0
    entry: 2
    node: ModifyClass/RebuildPods/RebuildRoPods
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests:
    - kubernetes: delete pods default/db-ro-0
      name: gone
  ends:
  - succeeded
  objects:
  - Modified default/db
- calls:
  - again: at once
    attempt: 1
    cause: again
    data: 0
    entry: 3
    node: ModifyClass/RebuildPods/RebuildRoPods
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests:
    - kubernetes: get pods default/db-ro-0
      name: old
      onError: CatchError
  ends:
  - succeeded
  objects:
  - Modified default/db
- calls:
  - again: at once
    attempt: 1
    cause: again
    data: 0
    entry: 4
    node: ModifyClass/RebuildPods/RebuildRoPods
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests:
    - body:
        apiVersion: v1
        kind: Pod
        metadata:
          annotations:
            db.example.org/made-for: large 1.0.0
          labels:
            db.example.org/cluster: db
            db.example.org/role: ro
          name: db-ro-0
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          containers:
          - args:
            - --role
            - ro
            envFrom:
            - configMapRef:
                name: db-meta
            image: registry.example.org/shared-db:1.0.0
            name: database
            resources:
              limits:
                memory: 32Gi
              requests:
                cpu: "8"
                memory: 32Gi
            volumeMounts:
            - mountPath: /data
              name: data
          volumes:
          - name: data
            persistentVolumeClaim:
              claimName: db-data
      force: true
      kubernetes: apply pods default/db-ro-0
      name: pods/db-ro-0
  ends:
  - succeeded
  objects:
  - Modified default/db
- calls:
  - attempt: 1
    cause: again
    data: 0
    entry: 5
    node: ModifyClass/RebuildPods/RebuildRoPods
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests: []
    wait:
      after: null
      objects:
      - pods default/db-ro-0
      signals: []
  ends:
  - succeeded
  objects:
  - Modified default/db
- calls:
  - again: at once
    attempt: 1
    cause: changed pods default/db-ro-0
    data: 0
    entry: 6
    node: ModifyClass/RebuildPods/RebuildRoPods
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests:
    - kubernetes: get pods default/db-ro-0
      name: old
      onError: CatchError
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: again
    data: 0
    entry: 7
    node: ModifyClass/RebuildPods/RebuildRoPods
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests:
    - body:
        apiVersion: v1
        kind: Pod
        metadata:
          annotations:
            db.example.org/made-for: large 1.0.0
          labels:
            db.example.org/cluster: db
            db.example.org/role: ro
          name: db-ro-0
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          containers:
          - args:
            - --role
            - ro
            envFrom:
            - configMapRef:
                name: db-meta
            image: registry.example.org/shared-db:1.0.0
            name: database
            resources:
              limits:
                memory: 32Gi
              requests:
                cpu: "8"
                memory: 32Gi
            volumeMounts:
            - mountPath: /data
              name: data
          volumes:
          - name: data
            persistentVolumeClaim:
              claimName: db-data
      force: true
      kubernetes: apply pods default/db-ro-0
      name: pods/db-ro-0
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: again
    data: 0
    entry: 8
    node: ModifyClass/RebuildPods/RebuildRoPods
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests: []
    wait:
      after: null
      objects:
      - pods default/db-ro-0
      signals: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: changed pods default/db-ro-0
    data: 0
    entry: 9
    node: ModifyClass/RebuildPods/RebuildRoPods
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests:
    - kubernetes: get pods default/db-ro-0
      name: old
      onError: CatchError
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: again
    data: 0
    entry: 10
    node: ModifyClass/RebuildPods/RebuildRoPods
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests:
    - body:
        apiVersion: v1
        kind: Pod
        metadata:
          annotations:
            db.example.org/made-for: large 1.0.0
          labels:
            db.example.org/cluster: db
            db.example.org/role: ro
          name: db-ro-0
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          containers:
          - args:
            - --role
            - ro
            envFrom:
            - configMapRef:
                name: db-meta
            image: registry.example.org/shared-db:1.0.0
            name: database
            resources:
              limits:
                memory: 32Gi
              requests:
                cpu: "8"
                memory: 32Gi
            volumeMounts:
            - mountPath: /data
              name: data
          volumes:
          - name: data
            persistentVolumeClaim:
              claimName: db-data
      force: true
      kubernetes: apply pods default/db-ro-0
      name: pods/db-ro-0
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: again
    data: 1
    entry: 11
    node: ModifyClass/RebuildPods/RebuildRoPods
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: again
    entry: 12
    node: ModifyClass/RebuildPods/RebuildRoPods
    phase: ModifyClass
    progress: "100 %: 1 recreated"
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: entered
    data: 0
    entry: 1
    node: ModifyClass/RebuildPods/RebuildRwPod
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests:
    - kubernetes: get pods default/db-rw
      name: old
      onError: CatchError
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: again
    data: 0
    entry: 2
    node: ModifyClass/RebuildPods/RebuildRwPod
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests:
    - kubernetes: delete pods default/db-rw
      name: gone
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: again
    data: 0
    entry: 3
    node: ModifyClass/RebuildPods/RebuildRwPod
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests:
    - kubernetes: get pods default/db-rw
      name: old
      onError: CatchError
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: again
    data: 0
    entry: 4
    node: ModifyClass/RebuildPods/RebuildRwPod
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests:
    - body:
        apiVersion: v1
        kind: Pod
        metadata:
          annotations:
            db.example.org/made-for: large 1.0.0
          labels:
            db.example.org/cluster: db
            db.example.org/role: rw
          name: db-rw
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          containers:
          - args:
            - --role
            - rw
            envFrom:
            - configMapRef:
                name: db-meta
            image: registry.example.org/shared-db:1.0.0
            name: database
            resources:
              limits:
                memory: 32Gi
              requests:
                cpu: "8"
                memory: 32Gi
            volumeMounts:
            - mountPath: /data
              name: data
          volumes:
          - name: data
            persistentVolumeClaim:
              claimName: db-data
      force: true
      kubernetes: apply pods default/db-rw
      name: pods/db-rw
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: again
    data: 0
    entry: 5
    node: ModifyClass/RebuildPods/RebuildRwPod
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests: []
    wait:
      after: null
      objects:
      - pods default/db-rw
      signals: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: changed pods default/db-rw
    data: 0
    entry: 6
    node: ModifyClass/RebuildPods/RebuildRwPod
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests:
    - kubernetes: get pods default/db-rw
      name: old
      onError: CatchError
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: again
    data: 0
    entry: 7
    node: ModifyClass/RebuildPods/RebuildRwPod
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests:
    - body:
        apiVersion: v1
        kind: Pod
        metadata:
          annotations:
            db.example.org/made-for: large 1.0.0
          labels:
            db.example.org/cluster: db
            db.example.org/role: rw
          name: db-rw
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          containers:
          - args:
            - --role
            - rw
            envFrom:
            - configMapRef:
                name: db-meta
            image: registry.example.org/shared-db:1.0.0
            name: database
            resources:
              limits:
                memory: 32Gi
              requests:
                cpu: "8"
                memory: 32Gi
            volumeMounts:
            - mountPath: /data
              name: data
          volumes:
          - name: data
            persistentVolumeClaim:
              claimName: db-data
      force: true
      kubernetes: apply pods default/db-rw
      name: pods/db-rw
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: again
    data: 0
    entry: 8
    node: ModifyClass/RebuildPods/RebuildRwPod
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests: []
    wait:
      after: null
      objects:
      - pods default/db-rw
      signals: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: changed pods default/db-rw
    data: 0
    entry: 9
    node: ModifyClass/RebuildPods/RebuildRwPod
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests:
    - kubernetes: get pods default/db-rw
      name: old
      onError: CatchError
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: again
    data: 0
    entry: 10
    node: ModifyClass/RebuildPods/RebuildRwPod
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests:
    - body:
        apiVersion: v1
        kind: Pod
        metadata:
          annotations:
            db.example.org/made-for: large 1.0.0
          labels:
            db.example.org/cluster: db
            db.example.org/role: rw
          name: db-rw
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          containers:
          - args:
            - --role
            - rw
            envFrom:
            - configMapRef:
                name: db-meta
            image: registry.example.org/shared-db:1.0.0
            name: database
            resources:
              limits:
                memory: 32Gi
              requests:
                cpu: "8"
                memory: 32Gi
            volumeMounts:
            - mountPath: /data
              name: data
          volumes:
          - name: data
            persistentVolumeClaim:
              claimName: db-data
      force: true
      kubernetes: apply pods default/db-rw
      name: pods/db-rw
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: again
    data: 1
    entry: 11
    node: ModifyClass/RebuildPods/RebuildRwPod
    phase: ModifyClass
    progress: "0 %: 0 of 1 recreated"
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: again
    entry: 12
    node: ModifyClass/RebuildPods/RebuildRwPod
    phase: ModifyClass
    progress: "100 %: 1 recreated"
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: ModifyClass/RebuildPods/AddToClusterManager
    phase: ModifyClass
    requests:
    - body:
        apiVersion: v1
        data:
          ro: db-ro-0
          rw: db-rw
        kind: ConfigMap
        metadata:
          labels:
            db.example.org/cluster: db
          name: db-topology
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
      force: true
      kubernetes: apply configmaps default/db-topology
      name: topology
    - body:
        apiVersion: v1
        kind: Service
        metadata:
          labels:
            db.example.org/cluster: db
          name: db-rw
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          ports:
          - name: database
            port: 5432
          selector:
            db.example.org/cluster: db
            db.example.org/role: rw
      force: true
      kubernetes: apply services default/db-rw
      name: service/rw
    - body:
        apiVersion: v1
        kind: Service
        metadata:
          labels:
            db.example.org/cluster: db
          name: db-ro
          namespace: default
          ownerReferences:
          - apiVersion: db.example.org/v1
            controller: true
            kind: SharedStorageCluster
            name: db
            uid: 75b224eb-6982-4f7e-8ad2-58e0dcccae2b
        spec:
          ports:
          - name: database
            port: 5432
          selector:
            db.example.org/cluster: db
            db.example.org/role: ro
      force: true
      kubernetes: apply services default/db-ro
      name: service/ro
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: ModifyClass/UpdateRunningStatus
    phase: ModifyClass
    requests: []
    statuses:
    - classInfo:
        className: large
      endpoints:
        ro: db-ro.default.svc:5432
        rw: db-rw.default.svc:5432
      roReplicas: 1
      storage:
        size: 10Gi
      version: "1.0.0"
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Running/checkUpgrade
    phase: Running
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/db
