description: A cluster is created as its storage and Pods become ready, across a host restart. Then its class changes
manifests: [../crd.yaml, ../create-shared-storage-cluster.yaml, ../rebuild-pods.yaml]
objects:
  - apiVersion: db.example.org/v1
    kind: SharedStorageCluster
    metadata: {name: db, namespace: default}
    spec: {classInfo: {className: small}, version: 1.0.0, roReplicas: 1, storage: {size: 10Gi}}
steps:
  - apply:
      apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: db-data, namespace: default}
      status: {phase: Bound, capacity: {storage: 10Gi}}
  - restart:
      whileStopped:
        - apply: &rw
            apiVersion: v1
            kind: Pod
            metadata: {name: db-rw, namespace: default}
            status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
  - apply: &ro
      apiVersion: v1
      kind: Pod
      metadata: {name: db-ro-0, namespace: default}
      status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
  - apply:
      apiVersion: v1
      kind: Pod
      metadata: {name: db-manager, namespace: default}
      status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
  - apply:
      apiVersion: db.example.org/v1
      kind: SharedStorageCluster
      metadata: {name: db, namespace: default}
      spec: {classInfo: {className: large}, version: 1.0.0, roReplicas: 1, storage: {size: 10Gi}}
  - apply: *ro
  - apply: *rw
expect:
  objects:
    - apiVersion: db.example.org/v1
      kind: SharedStorageCluster
      metadata: {name: db, namespace: default}
      status: {clusterStatus: Running, classInfo: {className: large}, endpoints: {rw: "db-rw.default.svc:5432"}}
    - apiVersion: v1
      kind: Pod
      metadata: {name: db-rw, namespace: default, annotations: {db.example.org/made-for: large 1.0.0}}
  secrets: [db-default.db]
  events: [FlowStarted, FlowCompleted]
