description: The greeting follows the owner
manifests: [../example/sample.yaml]
steps:
  - expect:
      objects:
        - {apiVersion: v1, kind: ConfigMap, metadata: {namespace: shop, name: hello}, data: {greeting: "hello, ann"}}
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {namespace: shop, name: team}, data: {owner: bo}}
expect:
  objects:
    - {apiVersion: v1, kind: ConfigMap, metadata: {namespace: shop, name: hello}, data: {greeting: "hello, bo"}}
