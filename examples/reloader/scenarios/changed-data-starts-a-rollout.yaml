description: New data starts a rollout, even if it changed while no host ran. A new label or a deletion starts none
manifests: [../sample.yaml]
steps:
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: default}, data: {color: blue}}
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: default, labels: {team: a}}, data: {color: blue}}
  - restart:
      whileStopped:
        - apply: {apiVersion: v1, kind: Secret, metadata: {name: login, namespace: default}, stringData: {password: hunter22}}
  - delete: {apiVersion: v1, kind: ConfigMap, namespace: default, name: settings}
expect:
  objects:
    # The creation, the first digest, and two changes.
    - {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: default, generation: 4}}
