description: A restart of the host runs every Pod again and changes nothing
objects:
  - apiVersion: v1
    kind: Namespace
    metadata: {name: shop, annotations: {config.configurator.dev/region: north}}
  - apiVersion: v1
    kind: Pod
    metadata: {name: web, namespace: shop}
    spec: {containers: [{name: web, image: "web:1"}]}
steps:
  - restart: {}
expect:
  config: {appconf/shop/web/region: north}
  secrets: [pod-shop.web]
