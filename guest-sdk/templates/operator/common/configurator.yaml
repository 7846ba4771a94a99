apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: my-module}
spec:
  watch:
    apiVersion: example.org/v1
    kind: MyKind
    # To also run at fixed times:
    # schedule: {cron: "30 2 * * *"}
  module: {file: my_module.wasm}
  # The kinds in the set that the handler `reconcile` returns, in the namespace of each MyKind.
  manages: [{apiVersion: apps/v1, kind: Deployment}]
  # A finalizer keeps a deleted MyKind until this handler has succeeded.
  deletion: {phases: [{name: cleanup}]}
  # The host adds the conditions Ready, Reconciling and Stalled to those of the handler.
  statusConditions: true
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [configmaps], namespaces: [default], names: ["mykinds.*"], verbs: [apply, delete]}]
