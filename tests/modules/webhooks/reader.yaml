apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: reader, namespace: shop}
spec:
  watch: {apiVersion: example.com/v1, kind: Widget}
  module: {file: webhooks.wasm}
  cache: {reads: true}
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [configmaps, secrets], verbs: [get]}]
  webhooks:
    validate:
      handler: check
      subresources: [scale]
      matchConditions:
        - {name: not-red, expression: "!has(object.spec.color) || object.spec.color != 'red' // a comment"}
        - {name: not-root, expression: "request.userInfo.username != 'root'"}
        - {name: kind, expression: "request.kind.kind == 'Widget'"}
