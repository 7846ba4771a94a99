description: The host asks for the set of an owner that was deleted while no host ran. That call has no effect, so the golden file omits it
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: shops}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}]}
    sets: {}
    parameters:
      root: {desired: {entries: [{name: page, object: {apiVersion: v1, kind: ConfigMap, metadata: {name: books-page}}}]}}
    capabilities:
      kubernetes: [{apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [apply, get, delete, watch]}]
objects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: books, namespace: default, labels: {handled: "yes"}}}
steps:
  - restart:
      whileStopped:
        - delete: {apiVersion: v1, kind: ConfigMap, namespace: default, name: books}
expect:
  absent:
    - {apiVersion: v1, kind: ConfigMap, namespace: default, name: books}
    - {apiVersion: v1, kind: ConfigMap, namespace: default, name: books-page}
