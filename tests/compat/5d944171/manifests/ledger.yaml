apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: visitors, namespace: default}
spec:
  watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {role: visitor}}}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
  deletion: {by: Ledger, phases: [{name: cleanup, handler: root}]}
  parameters:
    root:
      requests: [{name: register, put: {key: "visitor-{name}", value: present}}]
    cleanup:
      requests: [{name: unregister, remove: "visitor-{name}"}]
  capabilities:
    configstore: [{prefixes: [basic/visitor-], verbs: [create, update, delete]}]
