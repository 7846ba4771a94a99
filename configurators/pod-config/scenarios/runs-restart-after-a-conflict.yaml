description: A conflict restarts the run from the root phase
objects:
  - apiVersion: v1
    kind: Namespace
    metadata: {name: shop, annotations: {config.configurator.dev/region: north}}
  - apiVersion: v1
    kind: Pod
    metadata: {name: web, namespace: shop}
    spec: {containers: [{name: web, image: "web:1"}]}
faults:
  - {request: config-map, attempts: [1, 2], kind: ResourceConflict, status: 409, message: the object has been modified}
expect:
  config: {appconf/shop/web/region: north}
