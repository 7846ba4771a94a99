description: The run continues immediately, and the host retries the request until it succeeds
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: eager}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}, {name: next, handler: root}]}
    parameters:
      root:
        requests: [{name: later, declarative: true, put: {key: "later-{name}", value: done}}]
      next:
        requests: [{name: seen, put: {key: "seen-{name}", value: "{results}"}}]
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
faults:
  - {request: later, kind: ResourceConflict, times: 3}
steps:
  - wait: 5m
expect:
  config: {basic/later-web: done}
