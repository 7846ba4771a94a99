apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: reads}
spec:
  watch: {apiVersion: test.example/v1, kind: App, labelSelector: {matchLabels: {role: reader}}}
  module: {file: conformance.wasm}
  chain: {phases: [{name: straight-reads}]}
  cache: {reads: true, dependencies: true}
  capabilities:
    configstore: [{prefixes: [""], verbs: [get]}]
    kubernetes: [{apiGroups: [""], resources: [configmaps], namespaces: [default], verbs: [get]}]
