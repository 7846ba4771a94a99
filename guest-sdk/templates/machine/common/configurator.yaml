apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: my-module}
spec:
  watch: {apiVersion: example.org/v1, kind: MyKind}
  module: {file: my_module.wasm}
  # The host keeps the conditions Ready, Reconciling and Stalled on each object.
  statusConditions: true
  machine:
    phases:
      - name: Releasing
        serial: [{handler: stage}, {handler: approve}, {handler: publish}]
        onDone: Released
        onError: Interrupted
      - {name: Released, terminal: true}
      - {name: Interrupted, stable: true}
  # Watches answer the reads, and an object runs again when something changes that it read.
  cache: {reads: true, dependencies: true}
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [apply]}]
