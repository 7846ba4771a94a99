apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: my-module}
spec:
  watch: {apiVersion: example.org/v1, kind: App}
  module: {file: my_module.wasm}
  # The host keeps the conditions Ready, Reconciling and Stalled on each object.
  statusConditions: true
  chain: {phases: [{name: root}]}
  sets: {}
  # Watches answer the reads, and an object runs again when something changes that it read.
  cache: {reads: true, dependencies: true}
  capabilities:
    # Each kind in the set needs these four verbs.
    kubernetes:
      - {apiGroups: [""], resources: [services], namespaces: ["*"], verbs: [apply, get, delete, watch]}
      - {apiGroups: [apps], resources: [deployments], namespaces: ["*"], verbs: [apply, get, delete, watch]}
