# The Role lacks the permission to write ConfigMaps.
apiVersion: configurator.dev/v1alpha1
kind: ConfiguratorPolicy
metadata: {name: shop}
spec:
  namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shop}}
  capabilities:
    kubernetes:
      - {apiGroups: [example.com], resources: [backups], verbs: [watch]}
      - {apiGroups: [""], resources: [configmaps], verbs: [apply]}
---
apiVersion: v1
kind: ServiceAccount
metadata: {namespace: shop, name: backups}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {namespace: shop, name: backups}
rules: [{apiGroups: [example.com], resources: [backups, backups/status], verbs: [get, list, watch, patch]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {namespace: shop, name: backups}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: backups}
subjects: [{kind: ServiceAccount, namespace: shop, name: backups}]
---
apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {namespace: shop, name: backups}
spec:
  watch: {apiVersion: example.com/v1, kind: Backup}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
  serviceAccountName: backups
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [configmaps], verbs: [apply]}]
  parameters:
    root:
      requests:
        - {name: schedule, apply: {apiVersion: v1, kind: ConfigMap, metadata: {namespace: shop, name: "{name}-schedule"}}}
---
apiVersion: example.com/v1
kind: Backup
metadata: {namespace: shop, name: nightly}
