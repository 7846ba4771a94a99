end:
  config: {}
  events:
  - |
    ActionNeeded: Creating/InitMeta failed with UNKNOWN_CLASS, and a person must act. Correct `spec.classInfo.className`, or have the class added to the parameters of the Configurator, then resume.
  - "FlowFailed: the flow CreateSharedStorageCluster was aborted: unknown class \"tiny\"; use one of large, medium, small"
  - "FlowResumed: the flow CreateSharedStorageCluster resumes at the step that failed"
  - "FlowStarted: the flow CreateSharedStorageCluster has started"
  - "PhaseEntered: Creating → Interrupt"
  - "PhaseEntered: Init → Creating"
  - "PhaseEntered: the object starts in Init"
  - "StepEnded: Creating/InitMeta failed permanently: unknown class \"tiny\"; use one of large, medium, small"
  objects:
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
      phase: Pending
  - apiVersion: db.example.org/v1
    kind: SharedStorageCluster
    metadata:
      finalizers:
      - configurator.dev/shared-storage-cluster
      name: db
      namespace: default
    spec:
      classInfo:
        className: small
      roReplicas: 0
      storage:
        size: 10Gi
      version: "1.0.0"
    status:
      clusterStatus: Creating
      state:
        Creating:
          done: false
          startTime: "2026-01-31T08:00:08.000Z"
          state:
            InitMeta:
              done: true
              endTime: "2026-01-31T08:00:08.000Z"
              startTime: "2026-01-31T08:00:08.000Z"
            PrepareStorage:
              done: false
              progress:
                message: 0 of 1 are ready
                percent: 0
              startTime: "2026-01-31T08:00:08.000Z"
          visit: 2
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
    fault: "the handler returned an error: unknown class \"tiny\"; use one of large, medium, small"
    node: Creating/InitMeta
    phase: Creating
  ends:
  - "failed permanently at attempt 1: ResourceGeneric: phase \"Creating/InitMeta\": the handler returned an error: unknown class \"tiny\"; use one of large, medium, small"
  objects:
  - Added default/db
- calls:
  - attempt: 1
    cause: recovered
    entry: 1
    node: Creating/InitMeta
    output:
      className: small
      roReplicas: 0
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
  - Resync default/db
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
  - Resync default/db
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
  - Resync default/db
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
