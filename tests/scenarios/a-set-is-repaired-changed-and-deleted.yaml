description: A set repairs drift, even after a long idle time. Its entries change, and it is deleted with its owner
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: shops}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}]}
    sets: {maxPrunePercent: 100, idleAfter: 1m}
    parameters: {root: {desiredAt: /data/set}}
    capabilities:
      kubernetes:
        - {apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [apply, get, delete, watch]}
objects:
  - apiVersion: v1
    kind: ConfigMap
    metadata: {name: books, namespace: default, labels: {handled: "yes"}}
    data:
      set: |
        {"entries": [
          {"name": "page", "dependsOn": ["settings"], "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "books-page"}, "data": {"greeting": "hello"}}},
          {"name": "settings", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "books-settings"}}},
          {"name": "old", "dependsOn": ["page"], "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "books-old"}}}
        ]}
steps:
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: books-page, namespace: default}, data: {greeting: mine}}
  - wait: 10m
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: books-page, namespace: default, labels: {theirs: "yes"}}}
  - wait: 10m
  - delete: {apiVersion: v1, kind: ConfigMap, namespace: default, name: books-settings}
  - wait: 10m
  - apply:
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: books, namespace: default, labels: {handled: "yes"}}
      data:
        set: |
          {"entries": [
            {"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "books-page"}, "data": {"greeting": "welcome"}}},
            {"name": "settings", "dependsOn": ["page"], "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "books-settings"}}}
          ]}
  - restart: {}
  - wait: 10m
  - delete: {apiVersion: v1, kind: ConfigMap, namespace: default, name: books}
expect:
  absent:
    - {apiVersion: v1, kind: ConfigMap, namespace: default, name: books}
    - {apiVersion: v1, kind: ConfigMap, namespace: default, name: books-page}
    - {apiVersion: v1, kind: ConfigMap, namespace: default, name: books-settings}
    - {apiVersion: v1, kind: ConfigMap, namespace: default, name: books-old}
  events: [DriftRepaired]
