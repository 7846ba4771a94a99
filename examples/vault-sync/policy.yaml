apiVersion: v1
kind: ServiceAccount
metadata: {name: vault-sync, namespace: default}
---
apiVersion: configurator.dev/v1alpha1
kind: ConfiguratorPolicy
metadata: {name: vault-sync}
spec:
  namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: default}}
  capabilities:
    kubernetes:
      - {apiGroups: [example.com], resources: [vaultsecrets], verbs: [watch]}
      - {apiGroups: [""], resources: [secrets], verbs: [get, apply]}
    secretstore: [{names: ["apps/*"], verbs: [get]}]
