description: onError determines the effect of a failed request. A serial output stops at the first uncaught failure
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: reacts}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}, {name: next, handler: root}]}
    parameters:
      root:
        serial: true
        requests:
          - {name: caught, onError: catch, put: {key: caught, value: "1"}}
          - {name: dropped, onError: drop, put: {key: dropped, value: "1"}}
          - {name: grouped-1, groupBy: group, put: {key: grouped-1, value: "1"}}
          - {name: grouped-2, groupBy: group, put: {key: grouped-2, value: "2"}}
      next:
        requests:
          - {name: seen, put: {key: seen, value: "{results}"}}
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
  - {request: caught, kind: ResourceConflict}
  - {request: dropped, kind: ResourceConflict}
  - {request: grouped-1, kind: ResourcePermission}
# The next phase sees the failure of the grouped write, and the run fails afterwards.
expect: {failures: [default/web]}
