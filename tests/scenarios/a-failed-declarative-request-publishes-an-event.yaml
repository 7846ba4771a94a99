description: A declarative request that fails permanently is reported in an Event on its object
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: eager}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}]}
    retry: {maxAttempts: 3}
    parameters:
      root:
        requests: [{name: later, declarative: true, put: {key: "later-{name}", value: done}}]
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
  - {request: later, kind: ResourceConflict}
steps:
  - wait: 10m
expect:
  config: {basic/later-web: null}
  events: [DeclarativeRequestFailed]
