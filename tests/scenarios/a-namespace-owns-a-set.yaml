description: The next host ends the sets of deleted Namespaces, and gives a new Namespace with the same name its own set
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: teams}
  spec:
    watch: {apiVersion: v1, kind: Namespace, labelSelector: {matchLabels: {team: "yes"}}}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}]}
    sets: {}
    parameters:
      root:
        desired:
          entries:
            - {name: inside, object: {apiVersion: v1, kind: ConfigMap, metadata: {name: hello}}}
            - {name: outside, object: {apiVersion: v1, kind: ConfigMap, metadata: {name: "{name}", namespace: default}}}
    capabilities:
      kubernetes:
        - {apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [apply, get, delete, watch]}
objects:
  - {apiVersion: v1, kind: Namespace, metadata: {name: red, labels: {team: "yes"}}}
  - {apiVersion: v1, kind: Namespace, metadata: {name: blue, labels: {team: "yes"}}}
steps:
  - restart:
      whileStopped:
        - delete: {apiVersion: v1, kind: Namespace, name: red}
        - delete: {apiVersion: v1, kind: Namespace, name: blue}
        - apply: {apiVersion: v1, kind: Namespace, metadata: {name: blue, labels: {team: "yes"}}}
  - wait: 1m
expect:
  objects:
    - {apiVersion: v1, kind: ConfigMap, metadata: {namespace: blue, name: hello}}
    - {apiVersion: v1, kind: ConfigMap, metadata: {namespace: default, name: blue}}
  absent:
    - {apiVersion: v1, kind: ConfigMap, namespace: default, name: red}
