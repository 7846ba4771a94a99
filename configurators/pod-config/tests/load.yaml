apiVersion: infra.testplane.io/v1alpha1
kind: LoadTest
metadata: {name: pods-cost-few-requests}
spec:
  target:
    resource: {selector: {apiVersion: configurator.dev/v1alpha1, kind: ClusterConfigurator, name: pod-config}}
  load:
    manifest:
      apiVersion: v1
      kind: Pod
      metadata: {name: worker, annotations: {config.configurator.dev/level: low}}
      spec: {containers: [{name: worker, image: "worker:1"}]}
    configurators: [pod-config]
    stages: [{qps: 10, seconds: 2}]
    maxLagMillis: 10000
    # A Pod triggers one run when it is created, and another when it is assigned to a Node.
    thresholds: [{metric: requestsPerObject, max: 12}, {metric: errorPercent, max: 0}]
