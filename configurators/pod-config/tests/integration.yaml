apiVersion: infra.testplane.io/v1alpha1
kind: IntegrationTest
metadata: {name: a-pod-overrides-its-workload}
spec:
  steps:
    - name: deploy
      resource:
        manifest:
          apiVersion: apps/v1
          kind: StatefulSet
          metadata: {name: db, annotations: {config.configurator.dev/cache: 1Gi, config.configurator.dev/level: low}}
          spec:
            selector: {matchLabels: {app: db}}
            template:
              metadata: {labels: {app: db}}
              spec: {containers: [{name: db, image: "db:1"}]}
      expectations:
        allOf:
          - {function: Partial, params: {object: {data: {cache: 1Gi, level: low}}}, resource: &config {apiVersion: v1, kind: ConfigMap, name: db-0-config}}
    - name: override
      resource:
        action: Patch
        manifest: {apiVersion: v1, kind: Pod, metadata: {name: db-0, annotations: {config.configurator.dev/level: high}}}
      expectations:
        allOf:
          - {function: Partial, params: {object: {data: {cache: 1Gi, level: high}}}, resource: *config}
    - name: delete
      resource:
        action: Delete
        manifest: {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}}
      expectations:
        allOf:
          - {function: ResourceNotExists, resource: *config}
