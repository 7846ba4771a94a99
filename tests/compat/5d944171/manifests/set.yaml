apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: shops}
spec:
  watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {role: shop}}}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
  sets: {undo: {keep: 5}}
  parameters:
    root: {desiredAt: /data/set}
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [apply, get, delete, watch]}]
    configstore: [{prefixes: [basic/], verbs: [get, create, update, delete]}]
    secretstore: [{names: ["*-token", "*-password"], verbs: [get, create, update, delete]}]
