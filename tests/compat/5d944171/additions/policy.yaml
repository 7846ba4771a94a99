apiVersion: v1
kind: ServiceAccount
metadata: {name: default, namespace: default}
---
apiVersion: configurator.dev/v1alpha1
kind: ConfiguratorPolicy
metadata: {name: visitors}
spec:
  namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: default}}
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [configmaps], verbs: [watch]}]
    configstore: [{prefixes: [basic/visitor-], verbs: [create, update, delete]}]
