# A small shop: two Nodes, a Namespace, a Deployment with its ReplicaSet and two Pods, and a StatefulSet with one Pod.
apiVersion: v1
kind: Node
metadata:
  name: node-a
  annotations: {config.configurator.dev/disk: fast, config.configurator.dev/zone: a}
---
apiVersion: v1
kind: Node
metadata:
  name: node-b
  annotations: {config.configurator.dev/disk: slow, config.configurator.dev/zone: b}
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  annotations: {config.configurator.dev/currency: EUR, config.configurator.dev/log-level: info}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
  labels: {app: web}
  annotations: {config.configurator.dev/cache-size: 64Mi}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - {name: web, image: "registry.example/shop/web:1.4.0", ports: [{containerPort: 8080}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: orders
  namespace: shop
  annotations: {config.configurator.dev/cache-size: 1Gi}
spec:
  serviceName: orders
  selector: {matchLabels: {app: orders}}
  template:
    metadata: {labels: {app: orders}}
    spec:
      containers:
        - {name: orders, image: "registry.example/shop/orders:2.0.1"}
