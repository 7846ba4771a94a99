description: The class is unknown. A person follows the guidance and resumes the flow
manifests: [../crd.yaml, ../create-shared-storage-cluster.yaml, ../rebuild-pods.yaml]
objects:
  - apiVersion: db.example.org/v1
    kind: SharedStorageCluster
    metadata: {name: db, namespace: default}
    spec: {classInfo: {className: tiny}, version: 1.0.0, roReplicas: 0, storage: {size: 10Gi}}
steps:
  - apply:
      apiVersion: db.example.org/v1
      kind: SharedStorageCluster
      metadata: {name: db, namespace: default}
      spec: {classInfo: {className: small}, version: 1.0.0, roReplicas: 0, storage: {size: 10Gi}}
  - apply:
      apiVersion: configurator.dev/v1alpha1
      kind: Command
      metadata: {name: go-on, namespace: default}
      spec:
        configurator: {kind: ClusterConfigurator, name: shared-storage-cluster}
        target: {kind: SharedStorageCluster, name: db, uid: uid-of(SharedStorageCluster default/db)}
        verb: Resume
        requestedBy: ann@example.org
expect:
  objects:
    - apiVersion: db.example.org/v1
      kind: SharedStorageCluster
      metadata: {name: db, namespace: default}
      status: {clusterStatus: Creating}
    - apiVersion: configurator.dev/v1alpha1
      kind: Command
      metadata: {name: go-on, namespace: default}
      status: {phase: Done}
  events: [ActionNeeded, FlowFailed, FlowResumed]
