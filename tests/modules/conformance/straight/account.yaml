apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: account}
spec:
  watch: {apiVersion: test.example/v1, kind: App}
  module: {file: conformance.wasm}
  chain: {phases: [{name: straight-account}]}
  deletion: {by: Finalizer, phases: [{name: straight-cleanup}]}
  capabilities:
    configstore: [{prefixes: [basic/zone], verbs: [get]}]
    secretstore: [{names: [token], verbs: [get]}]
    http: [{hosts: [api.example], methods: [GET, POST, DELETE]}]
