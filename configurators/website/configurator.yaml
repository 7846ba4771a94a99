apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: website}
spec:
  watch: {apiVersion: example.com/v1, kind: Website}
  module: {file: website.wasm}
  chain: {phases: [{name: reconcile}]}      # Call this handler.
  sets: {}                                  # Keep the desired set that it returns.
  cache: {reads: true, dependencies: true}  # Call it again when something that it read changes.
  capabilities:                             # Allow only this.
    kubernetes:
      - {apiGroups: [""], resources: [configmaps, services], namespaces: ["*"], verbs: [get, apply, delete, watch]}
