description: An upgrade runs an unchanged migration again, and its failure keeps the other objects as they are
manifests: [../crd.yaml]
objects:
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      name: shop-1
      namespace: default
      labels: {manifests.configurator.dev/application: shop, manifests.configurator.dev/revision: "1"}
    data:
      chart.yaml: |
        apiVersion: batch/v1
        kind: Job
        metadata: {name: migrate, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}
        spec: {template: {spec: {restartPolicy: Never, containers: [{name: migrate, image: migrate}]}}}
        ---
        {apiVersion: v1, kind: ConfigMap, metadata: {name: web}, data: {schema: "1"}}
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      name: shop-2
      namespace: default
      labels: {manifests.configurator.dev/application: shop, manifests.configurator.dev/revision: "2"}
    data:
      chart.yaml: |
        apiVersion: batch/v1
        kind: Job
        metadata: {name: migrate, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}
        spec: {template: {spec: {restartPolicy: Never, containers: [{name: migrate, image: migrate}]}}}
        ---
        {apiVersion: v1, kind: ConfigMap, metadata: {name: web}, data: {schema: "2"}}
  - {apiVersion: manifests.configurator.dev/v1alpha1, kind: Application, metadata: {name: shop, namespace: default}, spec: {revision: "1", configMaps: 1}}
steps:
  - status: {apiVersion: batch/v1, kind: Job, metadata: {name: migrate, namespace: default}, status: {conditions: [{type: Complete, status: "True"}]}}
  - apply: {apiVersion: manifests.configurator.dev/v1alpha1, kind: Application, metadata: {name: shop, namespace: default}, spec: {revision: "2", configMaps: 1}}
  - status: {apiVersion: batch/v1, kind: Job, metadata: {name: migrate, namespace: default}, status: {conditions: [{type: Failed, status: "True"}]}}
expect:
  failures: [default/shop]
  objects:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: web, namespace: default}, data: {schema: "1"}}
