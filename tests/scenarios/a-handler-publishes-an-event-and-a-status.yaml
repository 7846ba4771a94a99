description: The host publishes a handler's Event on its object, and applies its status
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: speaks}
  spec:
    watch: {apiVersion: v1, kind: Namespace, fieldSelector: metadata.name=shop}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}]}
    parameters:
      root:
        event: "{name} was looked at"
        status: {phase: Active}
    capabilities:
      kubernetes:
        - {apiGroups: [""], resources: [namespaces/status], namespaces: ["*"], verbs: [apply]}
objects:
  - {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
expect:
  events: [Scripted]
