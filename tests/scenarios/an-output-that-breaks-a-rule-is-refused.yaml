description: An output that breaks a rule is refused as a whole, and none of its requests are sent
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: breaks}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}]}
    retry: {maxAttempts: 2}
    parameters:
      root:
        misbehave: sameNames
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
  - wait: 10m
expect:
  failures: [default/web]
