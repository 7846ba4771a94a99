# For `cargo xtask bench console`: a set of 1,000 members, and a machine whose objects all wait for an approval.
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: upgrades}
spec:
  watch: {apiVersion: example.com/v1, kind: Upgrade}
  module: {file: scripted.wasm}
  machine:
    phases:
      - {name: Confirming, handler: root, onDone: Done, parameters: {script: {wait: {signals: [approved]}}}}
      - {name: Done, terminal: true}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: databases}
spec:
  watch: {apiVersion: example.com/v1, kind: Database}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
  sets: {}
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [configmaps], namespaces: [shop], verbs: [apply, get, delete, watch]}]
  parameters:
    root:
      desiredCopies:
        template: '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "shard-{number}"}}'
        countAt: /spec/shards
---
apiVersion: example.com/v1
kind: Database
metadata: {namespace: shop, name: orders}
spec: {shards: "1000"}
