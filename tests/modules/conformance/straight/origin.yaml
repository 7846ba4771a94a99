apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: origin}
spec:
  watch: {apiVersion: test.example/v1, kind: App, schedule: {cron: "0 * * * *"}}
  module: {file: conformance.wasm}
  chain: {phases: [{name: straight-origin}]}
  cache: {reads: true, dependencies: true}
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [configmaps, secrets], namespaces: [default], verbs: [get, list]}]
