description: With recovery, an object that a quota refused once succeeds at its early resync
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: keep}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}]}
    parameters:
      root:
        requests: [{name: copy, apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: copy, namespace: default}}}]
    capabilities:
      kubernetes:
        - {apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [apply]}
objects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: web, namespace: default, labels: {handled: "yes"}}}
faults:
  - {request: copy, times: 1, kind: ResourcePermission, status: 403, message: exceeded quota}
steps:
  - wait: 15s
expect:
  objects: [{apiVersion: v1, kind: ConfigMap, metadata: {name: copy, namespace: default}}]
  events: [RunFailed]
