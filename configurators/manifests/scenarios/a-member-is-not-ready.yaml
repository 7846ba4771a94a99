description: A Deployment waits for the one that it calls, and the status reports when that one stops being ready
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
        readyReplicas: 3
        availableReplicas: 3
        conditions: [{type: Available, status: "True"}]
  - status:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {namespace: shop, name: web}
      status:
        observedGeneration: 1
        replicas: 1
        updatedReplicas: 1
        readyReplicas: 1
        availableReplicas: 1
        conditions: [{type: Available, status: "True"}]
  # The basket Deployment loses two Pods.
  - status:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {namespace: shop, name: basket}
      status:
        readyReplicas: 1
        availableReplicas: 1
        conditions: [{type: Available, status: "False"}]
