description: The ledger tells the next host which object was deleted while no host ran, and that another object took its name
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: books}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}]}
    deletion: {by: Ledger, phases: [{name: clean, handler: root}]}
    parameters:
      root:
        requests: [{name: made, put: {key: "made-{uid}", value: "{name}"}}]
      clean:
        requests: [{name: gone, remove: "made-{uid}"}]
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
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: api, namespace: default, labels: {handled: "yes"}}}
steps:
  - restart:
      whileStopped:
        - delete: {apiVersion: v1, kind: ConfigMap, namespace: default, name: web}
        - delete: {apiVersion: v1, kind: ConfigMap, namespace: default, name: api}
        - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: api, namespace: default, labels: {handled: "yes"}}}
