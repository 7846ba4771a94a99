description: Deletion phases that never succeed hold an object no longer than deletion.timeout
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: keep}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}]}
    deletion: {by: Finalizer, phases: [{name: clean, handler: root}], timeout: 30s}
    retry: {maxAttempts: 100, initialDelay: 1s, maxDelay: 5s}
    parameters:
      root:
        requests: [{name: made, put: {key: "made-{name}", value: "1"}}]
      clean:
        fail: {message: the other side does not answer}
    capabilities:
      kubernetes:
        - {apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [get, apply, delete]}
      configstore:
        - {prefixes: [""], verbs: [get, create, update, delete]}
      secretstore:
        - {names: ["*"], verbs: [get, create, delete]}
      http:
        - {hosts: ["api.example"], methods: ["*"]}
objects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: web, namespace: default, labels: {handled: "yes"}}, data: {level: "1"}}
steps:
  - delete: {apiVersion: v1, kind: ConfigMap, namespace: default, name: web}
  - wait: 40s
expect:
  absent: [{apiVersion: v1, kind: ConfigMap, namespace: default, name: web}]
  events: [DeletionTimedOut]
