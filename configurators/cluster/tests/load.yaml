apiVersion: infra.testplane.io/v1alpha1
kind: LoadTest
metadata: {name: clusters-start-side-by-side}
spec:
  target:
    resource: {selector: {apiVersion: configurator.dev/v1alpha1, kind: ClusterConfigurator, name: cluster}}
  load:
    manifest:
      apiVersion: clusters.configurator.dev/v1alpha1
      kind: Cluster
      metadata: {name: store}
      spec: {clusterDef: store, topology: replicated, terminationPolicy: Delete}
    readyWhen: object.status.phase == 'Running'
    configurators: [cluster, component]
    stages: [{qps: 3, seconds: 1}]
    minSamples: 3
    maxLagMillis: 10000
    settleSeconds: 120
    thresholds: [{metric: requestsPerObject, max: 500}]
