description: An outage parks the run until the store is available again, and consumes no attempt
objects:
  - apiVersion: v1
    kind: Namespace
    metadata: {name: shop, annotations: {config.configurator.dev/region: north}}
  - apiVersion: v1
    kind: Pod
    metadata: {name: web, namespace: shop}
    spec: {containers: [{name: web, image: "web:1"}]}
faults:
  - {request: config, kind: ConfigstoreUnavailable, message: connection refused, times: 5}
expect:
  config: {appconf/shop/web/region: north}
