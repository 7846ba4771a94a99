apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: my-module}
spec:
  watch: {apiVersion: v1, kind: Namespace}
  module: {file: my_module.wasm}
  # The handler to call.
  chain: {phases: [{name: reconcile}]}
  # The handler returns a desired set. Deleting this Configurator deletes the members.
  sets: {}
  deletion: {sets: Delete}
  # The handler runs again when an object that it read changes.
  cache: {reads: true, dependencies: true}
  capabilities:
    # A read needs `get`, and each kind in the set needs these four verbs.
    kubernetes:
      - {apiGroups: [""], resources: [configmaps], namespaces: ["*"], names: [team], verbs: [get]}
      - {apiGroups: [""], resources: [configmaps], namespaces: ["*"], names: [hello], verbs: [apply, get, delete, watch]}
