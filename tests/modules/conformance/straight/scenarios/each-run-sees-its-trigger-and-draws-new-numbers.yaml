description: Only a followed field starts a run, a list has only metadata, and each tick has its time and its own secure number
configurator: ../origin.yaml
manifests: [../objects.yaml]
steps:
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: default}, data: {level: high}}
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: default}, data: {level: high, other: ignored}}
  - apply: {apiVersion: v1, kind: Secret, metadata: {name: ignored, namespace: default}}
  - wait: 130m
expect:
  objects:
    - {apiVersion: test.example/v1, kind: App, metadata: {name: shop, namespace: default}, status: {kind: tick, args: 0, hasData: false}}
