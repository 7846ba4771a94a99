apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: my-module}
spec:
  watch:
    apiVersion: example.org/v1
    kind: App
    # To also run at fixed times, even if the host restarts just then:
    # schedule: {cron: "30 2 * * *", catchUp: true}
  module: {file: my_module.wasm}
  chain: {phases: [{name: reconcile}]}
  # A finalizer keeps a deleted App until this handler has succeeded.
  deletion: {by: Finalizer, phases: [{name: cleanup}]}
  # The host adds the conditions Ready, Reconciling and Stalled to those of the handler.
  statusConditions: true
  sets: {}
  # Watches answer the reads, and an object runs again when something changes that it read.
  cache: {reads: true, dependencies: true}
  capabilities:
    kubernetes: [{apiGroups: [apps], resources: [deployments], namespaces: ["*"], verbs: [apply, get, delete, watch]}]
    configstore: [{prefixes: ["basic/apps."], verbs: [update, delete]}]
