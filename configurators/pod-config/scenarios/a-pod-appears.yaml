description: A Pod takes its configuration from Node, Namespace, workload and itself
objects:
  - apiVersion: v1
    kind: Node
    metadata: {name: n1, annotations: {config.configurator.dev/disk: fast}}
  - apiVersion: v1
    kind: Namespace
    metadata: {name: shop, annotations: {config.configurator.dev/region: north, config.configurator.dev/level: low}}
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: db, namespace: shop, annotations: {config.configurator.dev/cache: 1Gi}}
    spec:
      serviceName: db
      selector: {matchLabels: {app: db}}
      template:
        metadata: {labels: {app: db}}
        spec: {containers: [{name: db, image: "db:1"}]}
  - apiVersion: v1
    kind: Pod
    metadata:
      name: db-0
      namespace: shop
      annotations: {config.configurator.dev/level: high}
      ownerReferences:
        - {apiVersion: apps/v1, kind: StatefulSet, name: db, uid: uid-of(StatefulSet shop/db), controller: true}
    spec: {nodeName: n1, containers: [{name: db, image: "db:1"}]}
expect:
  objects:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: db-0-config, namespace: shop}
      data: {cache: 1Gi, disk: fast, level: high, region: north}
  config:
    appconf/shop/db-0/level: high
    two/pods.shop.StatefulSet.db: "{}"
  secrets: [pod-shop.db-0]
