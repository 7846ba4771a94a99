description: A MyKind gets its Service when its Deployment is ready
manifests: [../crd.yaml]
objects:
  - {apiVersion: example.org/v1, kind: MyKind, metadata: {namespace: default, name: web}, spec: {image: "nginx:1"}}
steps:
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
expect:
  objects:
    - {apiVersion: v1, kind: Service, metadata: {namespace: default, name: web}}
