apiVersion: infra.testplane.io/v1alpha1
kind: IntegrationTest
metadata: {name: a-deployment-has-an-entry}
spec:
  steps:
    - name: deploy
      resource:
        manifest:
          apiVersion: &apps apps/v1
          kind: Deployment
          metadata: {name: api, annotations: {config.configurator.dev/level: low}}
          spec:
            replicas: 0
            selector: {matchLabels: {app: api}}
            template:
              metadata: {labels: {app: api}}
              spec: {containers: [{name: api, image: "api:1"}]}
      outputs: {uid: metadata.uid}
    - name: stored
      resource:
        selector: &entry {apiVersion: infra.testplane.io/v1alpha1, kind: ConfigEntry, name: "resources/workload/${test.namespace}/Deployment/api"}
      expectations:
        allOf:
          - function: Partial
            params:
              object:
                metadata: {uid: "${steps.deploy.uid}"}
                value: {replicas: 0, serviceAccount: default, containers: [{name: api, image: "api:1"}], config: {level: low}}
    - name: change
      resource:
        action: Patch
        manifest: {apiVersion: *apps, kind: Deployment, metadata: {name: api, annotations: {config.configurator.dev/level: high}}}
      expectations:
        allOf:
          - {function: FieldEquals, params: {path: value.config, value: {level: high}}, resource: *entry}
    - name: delete
      resource:
        action: Delete
        manifest: {apiVersion: *apps, kind: Deployment, metadata: {name: api}}
      expectations:
        allOf:
          - {function: ResourceNotExists, resource: *entry}
