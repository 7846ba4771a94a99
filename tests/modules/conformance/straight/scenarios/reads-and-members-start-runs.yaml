description: The status follows a ConfigMap that the handler read, and a member that is not ready yet, also after a restart
configurator: ../members.yaml
manifests: [../objects.yaml]
steps:
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: unrelated, namespace: default}}
  - status: {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: default}, status: {replicas: 3, readyReplicas: 1}}
  - restart: {}
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: default}, data: {level: high}}
  - status: {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: default}, status: {readyReplicas: 2}}
expect:
  objects:
    - {apiVersion: test.example/v1, kind: App, metadata: {name: shop, namespace: default}, status: {level: high, ready: 2}}
