description: An object that stops matching is cleaned up and released at its deletion, even if no host saw the change
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: keep}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}]}
    deletion: {by: Finalizer, phases: [{name: clean, handler: root}]}
    parameters:
      root:
        requests: [{name: made, put: {key: "made-{name}", value: "{uid}"}}]
      clean:
        requests: [{name: gone, remove: "made-{name}"}]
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
  - restart:
      whileStopped:
        - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: web, namespace: default, labels: {handled: "no"}}, data: {level: "1"}}
  - delete: {apiVersion: v1, kind: ConfigMap, namespace: default, name: web}
expect:
  absent: [{apiVersion: v1, kind: ConfigMap, namespace: default, name: web}]
  config: {basic/made-web: null}
