description: A failed request that names its object fails only that object, and the rest of the batch succeeds
objects:
  - {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: api, namespace: shop, annotations: {config.configurator.dev/level: api}}
    spec:
      selector: {matchLabels: {app: api}}
      template:
        metadata: {labels: {app: api}}
        spec: {containers: [{name: api, image: "api:1"}]}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: bad, namespace: shop, annotations: {config.configurator.dev/level: bad}}
    spec:
      selector: {matchLabels: {app: bad}}
      template:
        metadata: {labels: {app: bad}}
        spec: {containers: [{name: bad, image: "bad:1"}]}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: db, namespace: shop, annotations: {config.configurator.dev/level: db}}
    spec:
      selector: {matchLabels: {app: db}}
      template:
        metadata: {labels: {app: db}}
        spec: {containers: [{name: db, image: "db:1"}]}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, namespace: shop, annotations: {config.configurator.dev/level: web}}
    spec:
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec: {containers: [{name: web, image: "web:1"}]}
faults:
  - {request: "*", object: shop/bad, kind: ResourcePermission, message: not this one}
steps:
  - wait: 5m
expect:
  failures: [shop/bad]
