description: A Deployment and a StatefulSet of one name get a budget each, which goes with its owner
objects:
  - &workload
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: shop, namespace: default, labels: {example.com/budget: "true"}}
    spec:
      selector: {matchLabels: {app: shop}}
      template: {metadata: {labels: {app: shop}}, spec: {containers: [{name: shop, image: "shop:1"}]}}
  - {<<: *workload, kind: StatefulSet}
steps:
  - delete: {apiVersion: apps/v1, kind: Deployment, namespace: default, name: shop}
expect:
  objects: [{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {namespace: default, name: shop-statefulset}}]
  absent: [{apiVersion: policy/v1, kind: PodDisruptionBudget, namespace: default, name: shop-deployment}]
