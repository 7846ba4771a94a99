apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: vault-sync, namespace: default}
spec:
  watch: {apiVersion: example.com/v1, kind: VaultSecret}
  module: {file: vault_sync.wasm}
  serviceAccountName: vault-sync
  chain: {phases: [{name: sync}]}
  cache: {reads: true, dependencies: true}
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [secrets], verbs: [get, apply]}]
    secretstore: [{names: ["apps/*"], verbs: [get]}]
