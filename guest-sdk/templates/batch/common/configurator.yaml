apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: my-module}
spec:
  # Selects the Pods that have a Node.
  watch: {apiVersion: v1, kind: Pod, fieldSelector: "spec.nodeName!="}
  module: {file: my_module.wasm}
  chain:
    batch: {maxSize: 100, maxDelay: 200ms}
    phases: [{name: root, handler: read-nodes}, {name: label-pods}]
  # Watches answer the reads. With `dependencies: true`, each change of a Node would run its Pods again.
  cache: {reads: true}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [nodes], namespaces: ["*"], verbs: [get]}
      - {apiGroups: [""], resources: [pods], namespaces: ["*"], verbs: [patch]}
