description: A retryable failure sends the phase again; requests that succeeded keep their result
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: resends}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}, {name: next, handler: root}]}
    parameters:
      root:
        requests:
          - {name: first, put: {key: first, value: "{run}"}}
          - {name: second, put: {key: second, value: "1"}}
      next:
        requests: [{name: seen, put: {key: seen, value: "{results}"}}]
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
  - {request: second, kind: ResourceMutation, times: 2}
steps:
  - wait: 2m
