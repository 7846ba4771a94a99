# The handler needs the secret store, which is down.
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: credentials}
spec:
  watch: {apiVersion: example.com/v1, kind: Credential}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
  capabilities:
    secretstore: [{names: [payments], verbs: [create]}]
  parameters:
    root:
      requests: [{name: password, secret: "{name}"}]
---
apiVersion: example.com/v1
kind: Credential
metadata: {namespace: shop, name: payments}
