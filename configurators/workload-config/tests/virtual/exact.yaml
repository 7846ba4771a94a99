# Checks the written objects and the numbers of requests. These numbers hold only in virtual time.
apiVersion: &tests infra.testplane.io/v1alpha1
kind: IntegrationTest
metadata: {name: a-deployment-is-stored-exactly}
spec:
  steps:
    - name: create
      resource:
        manifest: &deployment
          apiVersion: apps/v1
          kind: Deployment
          metadata: {name: api}
          spec:
            replicas: 0
            selector: {matchLabels: {app: api}}
            template: {metadata: {labels: {app: api}}, spec: {containers: [{name: api, image: "api:1"}]}}
      outputs: {uid: metadata.uid}
      waitSeconds: 30
      timeoutSeconds: 31
      expectations:
        allOf:
          # The Namespace is read from the cache.
          - {function: RequestsMade, params: {configurator: workload-config, value: 2}}
          - {function: RequestsMade, params: {configurator: workload-config, status: 404, value: 1}}
    - name: touch
      resource: {action: Patch, manifest: {apiVersion: apps/v1, kind: Deployment, metadata: {name: api, annotations: {team: shop}}}}
      waitSeconds: 30
      timeoutSeconds: 31
      expectations:
        allOf:
          # The stored entry is found, and is not written again.
          - {function: RequestsMade, params: {configurator: workload-config, value: 1}}
          - function: Partial
            resource: &entry {apiVersion: *tests, kind: ConfigEntry, name: resources/workload/default/Deployment/api}
            params:
              object:
                metadata: {uid: "${steps.create.uid}"}
                value: {replicas: 0, serviceAccount: default, containers: [{name: api, image: "api:1", ports: [], env: []}], config: {}}
    - name: delete
      resource: {action: Delete, manifest: *deployment}
      waitSeconds: 30
      timeoutSeconds: 31
      expectations:
        allOf:
          - {function: RequestsMade, params: {configurator: workload-config, value: 1}}
          - {function: ResourceNotExists, resource: *entry}
