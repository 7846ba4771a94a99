description: A cached read is a dependency, and a fault reaches it like any other request
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: reader}
  spec:
    watch: {apiVersion: v1, kind: ServiceAccount}
    module: {file: scripted.wasm}
    cache: {reads: true, dependencies: true}
    chain: {phases: [{name: root}, {name: next, handler: root}]}
    parameters:
      root:
        requests: [{name: settings, getConfigMap: settings, onError: catch}]
      next:
        requests: [{name: note, put: {key: settings, value: found}}]
        ifError:
          requests: [{name: note, put: {key: settings, value: missing}}]
    capabilities:
      kubernetes: [{apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [get]}]
      configstore: [{prefixes: [""], verbs: [get, create, update]}]
objects:
  - {apiVersion: v1, kind: ServiceAccount, metadata: {name: web, namespace: default}}
faults:
  - {request: settings, kind: ApiServerUnavailable, times: 1}
steps:
  - wait: 1m
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: unrelated, namespace: default}}
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: default}}
expect:
  config: {basic/settings: found}
