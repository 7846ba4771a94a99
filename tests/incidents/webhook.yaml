# A webhook that allows everything, so that the metrics of webhooks have values.
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: accounts}
spec:
  watch: {apiVersion: v1, kind: ServiceAccount, namespaces: [marketing], events: []}
  module: {file: webhooks.wasm}
  chain: {phases: [{name: root}]}
  webhooks:
    validate: {handler: validate, failurePolicy: Ignore}
