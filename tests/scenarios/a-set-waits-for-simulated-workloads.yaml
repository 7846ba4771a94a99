description: With workloads, a Deployment becomes ready by itself, and the member that depends on it follows.
workloads: true
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: shop}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, fieldSelector: metadata.name=shop}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}]}
    sets: {}
    parameters:
      root:
        desired:
          entries:
            - {name: open, dependsOn: [web], object: {apiVersion: v1, kind: ConfigMap, metadata: {name: open}}}
            - name: web
              object:
                apiVersion: apps/v1
                kind: Deployment
                metadata: {name: web}
                spec:
                  selector: {matchLabels: {app: web}}
                  template:
                    metadata: {labels: {app: web}, annotations: {workloads.configurator.dev/ready-after: 1m}}
                    spec: {containers: [{name: web, image: web}]}
    capabilities:
      kubernetes:
        - {apiGroups: ["", apps], resources: [configmaps, deployments], namespaces: [default], verbs: [get, apply, delete, watch]}
objects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: shop, namespace: default}}
steps:
  - wait: 1m
expect:
  objects:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: open, namespace: default}}
