apiVersion: clusters.configurator.dev/v1alpha1
kind: Cluster
metadata: {name: shop}
spec:
  clusterDef: store
  topology: sharded
  terminationPolicy: Delete
  shardings:
    - {name: data, shards: 3, template: {replicas: 2}}
  services:
    - {name: client, componentSelector: data, spec: {ports: [{port: 6379}]}}
  backup: {method: full, enabled: true, cronExpression: "0 3 * * *"}
