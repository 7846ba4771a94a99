apiVersion: v1
kind: ServiceAccount
metadata: {name: accounts, namespace: default}
---
apiVersion: configurator.dev/v1alpha1
kind: ConfiguratorPolicy
metadata: {name: accounts}
spec:
  namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: default}}
  capabilities:
    http: [{hosts: ["api.example.com"], methods: [GET, POST, PATCH, DELETE]}]
    kubernetes:
      - {apiGroups: [example.com], resources: [accounts], verbs: [watch]}
      - {apiGroups: [""], resources: [secrets], names: ["*-password"], verbs: [apply]}
      - {apiGroups: [""], resources: [secrets], names: [users-api], verbs: [get]}
    secretstore: [{names: ["accounts/*"], verbs: [get, create, delete]}]
