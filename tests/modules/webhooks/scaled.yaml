apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: scaled}
spec:
  watch: {apiVersion: apps/v1, kind: Deployment, labelSelector: {matchLabels: {checked: "true"}}}
  module: {file: webhooks.wasm}
  webhooks:
    validate:
      handler: validate
      subresources: [scale]
      matchConditions:
        - {name: not-paused, expression: "!has(object.spec.paused)"}
        - {name: kind, expression: "request.kind.kind == 'Deployment'"}
        - {name: sent, expression: "request.requestKind.group == 'apps' && request.requestKind.version == 'v1'"}
