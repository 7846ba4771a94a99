apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: reloader}
spec:
  watch:
    apiVersion: apps/v1
    kind: Deployment
    labelSelector: {matchLabels: {example.com/reload: "true"}}
    fields: [.spec.template.spec]
  module: {file: reloader.wasm}
  chain: {phases: [{name: reload}]}
  # Hashing a ConfigMap of 1 MiB takes longer than the default of one second.
  limits: {deadline: 10s}
  cache: {reads: true, dependencies: true}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [configmaps, secrets], namespaces: [SameAsObject], verbs: [get]}
      - {apiGroups: [apps], resources: [deployments], namespaces: [SameAsObject], verbs: [apply]}
