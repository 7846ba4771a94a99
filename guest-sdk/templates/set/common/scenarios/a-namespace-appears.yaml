description: A Namespace gets a greeting that follows its owner
manifests: [../sample.yaml]
steps:
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {namespace: shop, name: team}, data: {owner: bo}}
expect:
  # The golden file has the content of each write.
  objects:
    - {apiVersion: v1, kind: ConfigMap, metadata: {namespace: shop, name: hello}}
