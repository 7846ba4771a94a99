apiVersion: infra.testplane.io/v1alpha1
kind: IntegrationTest
metadata: {name: a-cluster-loses-a-shard}
spec:
  steps:
    - name: create
      resource:
        manifest:
          apiVersion: &version clusters.configurator.dev/v1alpha1
          kind: Cluster
          metadata: {name: shop}
          spec:
            clusterDef: store
            topology: sharded
            terminationPolicy: Delete
            shardings: [{name: data, shards: 3, template: {replicas: 1}}]
      expectations:
        allOf:
          - {function: Condition, params: {type: Ready}}
          - {function: Count, params: {value: 3}, resource: &components {apiVersion: *version, kind: Component, labelSelector: {app.kubernetes.io/instance: shop}}}
    - name: scale-in
      resource:
        action: Patch
        manifest:
          apiVersion: *version
          kind: Cluster
          metadata: {name: shop}
          spec: {shardings: [{name: data, shards: 2, template: {replicas: 1}}]}
      expectations:
        allOf:
          - {function: Condition, params: {type: Ready}}
          - {function: Count, params: {value: 2}, resource: *components}
    - name: delete
      resource:
        action: Delete
        manifest: {apiVersion: *version, kind: Cluster, metadata: {name: shop}}
      expectations:
        allOf:
          - {function: ResourceNotExists, resource: *components}
