description: The status, headers and body of an HTTP response reach the next phase. A host that is not allowed is never called
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: asks}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}, {name: next, handler: root}]}
    parameters:
      root:
        requests:
          - {name: allowed, onError: catch, http: {method: POST, url: "https://api.example/v1/sites/{name}", headers: {content-type: application/json}, body: "{}"}}
          - {name: refused, onError: catch, http: {method: GET, url: "https://elsewhere.example/"}}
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
http:
  - {method: POST, url: "https://api.example/v1/sites/web", status: 201, headers: {location: /v1/sites/7}, body: '{"id":7}'}
