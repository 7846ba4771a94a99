apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: widgets}
spec:
  watch: {apiVersion: example.com/v2, kind: Widget, excludeNamespaces: ["kube-p*"]}
  module: {file: webhooks.wasm}
  chain: {phases: [{name: root}]}
  limits: {inputSize: 64Ki, deadline: 200ms}
  webhooks:
    default: {handler: default}
    validate: {handler: validate, operations: [Create, Update, Delete]}
    convert: {handler: convert}
