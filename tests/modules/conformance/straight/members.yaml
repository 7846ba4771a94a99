apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: members}
spec:
  watch: {apiVersion: test.example/v1, kind: App}
  module: {file: conformance.wasm}
  chain: {phases: [{name: straight-members}]}
  sets: {}
  cache: {reads: true, dependencies: true}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [configmaps], namespaces: [default], verbs: [get]}
      - {apiGroups: [apps], resources: [deployments], namespaces: [default], verbs: [apply, get, delete, watch]}
