apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: edges}
spec:
  watch: {apiVersion: test.example/v1, kind: App}
  module: {file: conformance.wasm}
  chain: {phases: [{name: straight-edges}]}
  limits: {rounds: 3}
  capabilities:
    configstore: [{prefixes: [""], verbs: [get]}]
    kubernetes: [{apiGroups: ["", apps], resources: [secrets, deployments], namespaces: [default], verbs: [get, list]}]
