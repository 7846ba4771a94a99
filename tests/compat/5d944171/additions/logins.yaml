# The values are in no input, because the handler decodes their escapes.
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: logins}
spec:
  watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {role: login}}}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
  sets: {}
  parameters:
    root: {desiredAt: /data/set}
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [secrets], namespaces: ["*"], verbs: [apply, get, delete, watch]}]
    secretstore: [{names: ["*-token"], verbs: [get, create, update, delete]}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: ann, namespace: default, labels: {role: login}}
data:
  set: |
    {"entries": [
      {"name": "token", "secret": "login-token", "value": "token-for-\u0061nn"},
      {"name": "login", "object": {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login"},
        "stringData": {"password": "computed-for-\u0061nn"}}}
    ]}
