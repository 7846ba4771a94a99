description: A release comes up in order, drift is corrected, the next release prunes, and a deletion removes everything
manifests: [../crd.yaml]
objects:
  - {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      name: web-1
      namespace: shop
      labels: {manifests.configurator.dev/application: web, manifests.configurator.dev/revision: "1"}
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
                - {name: web, image: "web:1", envFrom: [{configMapRef: {name: settings}}]}
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: settings}
        data: {color: blue}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {selector: {app: web}, ports: [{port: 80}]}
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      name: web-2
      namespace: shop
      labels: {manifests.configurator.dev/application: web, manifests.configurator.dev/revision: "2"}
    data:
      manifests.yaml: |
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: settings}
        data: {color: green}
  - apiVersion: manifests.configurator.dev/v1alpha1
    kind: Application
    metadata: {name: web, namespace: shop}
    spec: {revision: "1", configMaps: 1}
steps:
  # The status that the Deployment controller would write.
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
  - apply:
      apiVersion: v1
      kind: ConfigMap
      metadata: {namespace: shop, name: settings}
      data: {color: red}
  - apply:
      apiVersion: manifests.configurator.dev/v1alpha1
      kind: Application
      metadata: {name: web, namespace: shop}
      spec: {revision: "2", configMaps: 1}
  - delete: {apiVersion: manifests.configurator.dev/v1alpha1, kind: Application, namespace: shop, name: web}
expect:
  events: [DriftRepaired]
  absent:
    - {apiVersion: manifests.configurator.dev/v1alpha1, kind: Application, namespace: shop, name: web}
    - {apiVersion: v1, kind: ConfigMap, namespace: shop, name: settings}
    - {apiVersion: apps/v1, kind: Deployment, namespace: shop, name: web}
    - {apiVersion: v1, kind: Service, namespace: shop, name: web}
