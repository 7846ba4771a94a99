# A webhook, so that the metrics of webhooks have values. The namespace holds its certificate.
apiVersion: v1
kind: Namespace
metadata: {name: configurator}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: accounts}
spec:
  watch: {apiVersion: v1, kind: ServiceAccount, namespaces: [marketing], events: []}
  module: {file: webhooks.wasm}
  chain: {phases: [{name: root}]}
  webhooks:
    validate: {handler: validate, failurePolicy: Ignore}
