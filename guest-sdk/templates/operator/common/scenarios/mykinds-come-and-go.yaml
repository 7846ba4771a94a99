description: One MyKind becomes available, and another is cleaned up although it was deleted while no host ran
manifests: [../crds]
objects:
  - {apiVersion: example.org/v1, kind: MyKind, metadata: {namespace: default, name: web}, spec: {image: "nginx:1"}}
  - {apiVersion: example.org/v1, kind: MyKind, metadata: {namespace: default, name: old}, spec: {image: "nginx:1", replicas: 2}}
steps:
  - denied:
      message: spec.replicas
      apply: {apiVersion: example.org/v1, kind: MyKind, metadata: {namespace: default, name: bad}, spec: {image: "nginx:1", replicas: -1}}
  # In a cluster, the Deployment controller writes this status.
  - status:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {namespace: default, name: web}
      status:
        observedGeneration: 1
        replicas: 1
        updatedReplicas: 1
        readyReplicas: 1
        availableReplicas: 1
        conditions: [{type: Available, status: "True"}]
  - restart:
      whileStopped:
        - delete: {apiVersion: example.org/v1, kind: MyKind, namespace: default, name: old}
expect:
  objects:
    - apiVersion: example.org/v1
      kind: MyKind
      metadata: {namespace: default, name: web}
      status:
        conditions:
          - {type: Available, status: "True", observedGeneration: 1}
          - {type: Ready, status: "True"}
          - {type: Reconciling, status: "False"}
          - {type: Stalled, status: "False"}
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {namespace: default, name: web}
      spec: {replicas: 1}
    - {apiVersion: v1, kind: ConfigMap, metadata: {namespace: default, name: mykinds.default.web}, data: {image: "nginx:1"}}
  absent:
    - {apiVersion: example.org/v1, kind: MyKind, namespace: default, name: old}
    - {apiVersion: apps/v1, kind: Deployment, namespace: default, name: old}
    - {apiVersion: v1, kind: ConfigMap, namespace: default, name: mykinds.default.old}
