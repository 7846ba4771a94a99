apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: reloader}
spec:
  watch:
    apiVersion: apps/v1
    kind: Deployment
    fields: [.spec.template.metadata.annotations, .spec.template.spec.volumes]
  module: {file: peers.wasm}
  chain: {phases: [{name: read-configs}, {name: reload}]}
  cache: {reads: true, dependencies: true}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [get]}
      - {apiGroups: [apps], resources: [deployments], namespaces: ["*"], verbs: [patch]}
