apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: template}
spec:
  watch:
    apiVersion: v1
    kind: ConfigMap
    labelSelector: {matchLabels: {role: input}}
  module: {file: peers.wasm}
  chain: {phases: [{name: read-template}, {name: render}]}
  cache: {reads: true, dependencies: true}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [get, apply]}
