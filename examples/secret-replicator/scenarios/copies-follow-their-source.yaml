description: Copies follow the data and the namespaces, go with their source, and replace no other Secret
manifests: [../namespace.yaml, ../sample.yaml]
objects:
  - {apiVersion: v1, kind: Namespace, metadata: {name: own, labels: {team: web}}}
  - {apiVersion: v1, kind: Secret, metadata: {name: registry, namespace: own}, data: {password: b3du}}
  - {apiVersion: v1, kind: Secret, metadata: {name: old, namespace: shared, annotations: {example.com/replicate-to: team}}}
steps:
  - delete: {apiVersion: v1, kind: Secret, namespace: shared, name: old}
  - apply: {apiVersion: v1, kind: Namespace, metadata: {name: blog, labels: {team: web}}}
  - apply: {apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {team: sales}}}
  - apply:
      apiVersion: v1
      kind: Secret
      metadata: {name: registry, namespace: shared, annotations: {example.com/replicate-to: team=web}}
      data: {password: c2Vjb25k}
  - apply: {apiVersion: v1, kind: Secret, metadata: {name: registry, namespace: blog}, data: {password: ZHJpZnQ=}}
expect:
  objects:
    - {apiVersion: v1, kind: Secret, metadata: {name: registry, namespace: blog}, data: {password: c2Vjb25k}}
    - {apiVersion: v1, kind: Secret, metadata: {name: registry, namespace: own}, data: {password: b3du}}
  absent:
    - {apiVersion: v1, kind: Secret, namespace: shop, name: registry}
    - {apiVersion: v1, kind: Secret, namespace: shop, name: old}
    - {apiVersion: v1, kind: Secret, namespace: shared, name: old}
  events: [NameTaken]
