apiVersion: infra.testplane.io/v1alpha1
kind: IntegrationTest
metadata: {name: web-survives-an-update}
spec:
  steps:
    - name: deploy
      resource:
        manifest:
          - apiVersion: apps/v1
            kind: Deployment
            metadata: {name: web}
            spec:
              replicas: 2
              selector: {matchLabels: {app: web}}
              template:
                metadata: {labels: {app: web}}
                spec: {containers: [{name: web, image: "web:1"}]}
          - apiVersion: v1
            kind: Service
            metadata: {name: web}
            spec: {selector: {app: web}, ports: [{port: 80}]}
      expectations: {allOf: [{function: DeploymentReady}, {function: ServiceReady}]}
    - name: update
      resource:
        action: Patch
        manifest:
          apiVersion: apps/v1
          kind: Deployment
          metadata: {name: web}
          spec: {template: {spec: {containers: [{name: web, image: "web:2"}]}}}
      expectations:
        allOf:
          - function: DeploymentReady
          - function: FieldEquals
            params: {path: "spec.containers[0].image", value: "web:2"}
            resource: {apiVersion: v1, kind: Pod, labelSelector: {app: web}}
        never:
          - {function: Condition, params: {type: Available, status: "False"}}
  cleanup: {policy: Always}
