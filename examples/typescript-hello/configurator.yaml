apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: typescript-hello}
spec:
  watch: {apiVersion: v1, kind: Namespace}
  module: {file: typescript_hello.wasm}
  chain: {phases: [{name: root}]}
  cache: {reads: true, dependencies: true}
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [configmaps], namespaces: ["*"], names: [hello], verbs: [apply]}]
