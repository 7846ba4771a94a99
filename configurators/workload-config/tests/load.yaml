apiVersion: infra.testplane.io/v1alpha1
kind: LoadTest
metadata: {name: deployments-cost-few-requests}
spec:
  target:
    resource: {selector: {apiVersion: configurator.dev/v1alpha1, kind: ClusterConfigurator, name: workload-config}}
  load:
    manifest:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: batch}
      spec:
        replicas: 0
        selector: {matchLabels: {app: "batch-${load.index}"}}
        template:
          metadata: {labels: {app: "batch-${load.index}"}}
          spec: {containers: [{name: api, image: "api:1"}]}
    configurators: [workload-config]
    stages: [{qps: 10, seconds: 2}]
    maxLagMillis: 10000
    # A batch reads its namespace once. A Deployment can be in a second batch when its controller annotates it.
    thresholds: [{metric: requestsPerObject, max: 3}, {metric: errorPercent, max: 0}]
