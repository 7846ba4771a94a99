description: A Deployment that exceeds its progress deadline fails the Application, and its caller is not created
manifests: [../crd.yaml]
objects:
  - {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      name: shop-1
      namespace: shop
      labels: {manifests.configurator.dev/application: shop, manifests.configurator.dev/revision: "1"}
    data:
      manifests.yaml: |
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec:
              containers:
                - {name: web, image: "web:1", env: [{name: BASKET_ADDR, value: "basket:80"}]}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: basket}
        spec: {selector: {app: basket}, ports: [{port: 80}]}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: basket}
        spec:
          replicas: 3
          selector: {matchLabels: {app: basket}}
          template:
            metadata: {labels: {app: basket}}
            spec: {containers: [{name: basket, image: "basket:1"}]}
  - apiVersion: manifests.configurator.dev/v1alpha1
    kind: Application
    metadata: {name: shop, namespace: shop}
    spec: {revision: "1", configMaps: 1, addresses: {variables: ["*_ADDR"]}}
steps:
  - status:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {namespace: shop, name: basket}
      status:
        observedGeneration: 1
        replicas: 3
        updatedReplicas: 3
        conditions:
          - {type: Progressing, status: "False", reason: ProgressDeadlineExceeded, message: the ReplicaSet has timed out}
expect:
  failures: [shop/shop]
  absent:
    - {apiVersion: apps/v1, kind: Deployment, namespace: shop, name: web}
