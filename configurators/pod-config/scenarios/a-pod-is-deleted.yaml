description: Deleting a Pod removes its ConfigMap and its keys, even across a host restart
objects:
  - apiVersion: v1
    kind: Namespace
    metadata: {name: shop, annotations: {config.configurator.dev/region: north}}
  - apiVersion: v1
    kind: Pod
    metadata: {name: web, namespace: shop}
    spec: {containers: [{name: web, image: "web:1"}]}
steps:
  - delete: {apiVersion: v1, kind: Pod, namespace: shop, name: web}
  - restart: {}
expect:
  absent:
    - {apiVersion: v1, kind: ConfigMap, namespace: shop, name: web-config}
  config:
    resources/pod/shop/web: null
    appconf/shop/web/region: null
