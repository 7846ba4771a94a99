apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: widgets, namespace: shop}
spec:
  watch: {apiVersion: example.com/v1, kind: Widget}
  module: {file: webhooks.wasm}
  chain: {phases: [{name: root}]}
  capabilities:
    kubernetes: [{apiGroups: [example.com], resources: [widgets], verbs: [patch]}]
  webhooks:
    default: {handler: default}
