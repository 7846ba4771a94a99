apiVersion: infra.testplane.io/v1alpha1
kind: LoadTest
metadata: {name: databases-start-side-by-side}
spec:
  target:
    resource: {selector: {apiVersion: configurator.dev/v1alpha1, kind: ClusterConfigurator, name: shared-storage-cluster}}
  workload:
    resources:
      - manifest:
          - &volume
            apiVersion: v1
            kind: PersistentVolume
            metadata: {name: "${test.name}-0"}
            spec: {storageClassName: shared, accessModes: [ReadWriteMany], capacity: {storage: 10Gi}, hostPath: {path: /shared}}
          - {<<: *volume, metadata: {name: "${test.name}-1"}}
          - {<<: *volume, metadata: {name: "${test.name}-2"}}
  load:
    manifest:
      apiVersion: db.example.org/v1
      kind: SharedStorageCluster
      metadata: {name: database}
      spec: {classInfo: {className: small}, version: 1.0.0, roReplicas: 1, storage: {size: 10Gi}}
    readyWhen: object.status.clusterStatus == 'Running'
    configurators: [shared-storage-cluster]
    stages: [{qps: 3, seconds: 1}]
    minSamples: 3
    maxLagMillis: 10000
    settleSeconds: 120
    thresholds: [{metric: requestsPerObject, max: 300}]
