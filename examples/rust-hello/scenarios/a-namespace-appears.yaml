description: A Namespace gets its ConfigMap
objects:
  - {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
expect:
  objects:
    - {apiVersion: v1, kind: ConfigMap, metadata: {namespace: shop, name: hello}}
