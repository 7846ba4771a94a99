description: A page shows the notice, is repaired, and goes with its Website
manifests: [../crd.yaml, ../sample.yaml]
steps:
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: notice, namespace: shop}, data: {text: closed on Monday}}
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: store-page, namespace: shop}, data: {text: Oops}}
  - delete: {apiVersion: example.com/v1, kind: Website, namespace: shop, name: blog}
expect:
  objects:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: store-page, namespace: shop}, data: {text: Welcome (closed on Monday)}}
    - {apiVersion: v1, kind: Service, metadata: {name: store, namespace: shop}}
  absent:
    - {apiVersion: v1, kind: ConfigMap, namespace: shop, name: blog-page}
    - {apiVersion: v1, kind: Service, namespace: shop, name: blog}
