# Checks the written objects and the numbers of requests. These numbers hold only in virtual time.
apiVersion: &tests infra.testplane.io/v1alpha1
kind: IntegrationTest
metadata: {name: a-pod-is-configured-exactly}
spec:
  steps:
    - name: create
      resource:
        manifest: &pod
          apiVersion: v1
          kind: Pod
          metadata: {name: db, annotations: {config.configurator.dev/level: low}}
          spec: {nodeName: node-0, containers: [{name: db, image: "db:1"}]}
      outputs: {uid: metadata.uid}
      waitSeconds: 30
      timeoutSeconds: 31
      expectations:
        allOf:
          # The Namespace and the Node are read from the cache.
          - {function: RequestsMade, params: {configurator: pod-config, value: 4}}
          - {function: RequestsMade, params: {configurator: pod-config, status: 404, value: 1}}
    - name: written
      timeoutSeconds: 1
      expectations:
        allOf:
          - function: Partial
            resource: {apiVersion: v1, kind: ConfigMap, name: db-config}
            params:
              object:
                metadata:
                  labels: {app.kubernetes.io/managed-by: configurator}
                  ownerReferences: [{apiVersion: v1, kind: Pod, name: db, uid: "${steps.create.uid}"}]
                data: {level: low}
          - function: Partial
            resource: &entry {apiVersion: *tests, kind: ConfigEntry, name: resources/pod/default/db}
            params: {object: {metadata: {uid: "${steps.create.uid}"}, value: {config: {level: low}, from: {level: pod}, index: pods.default.Pod.db}}}
          - {function: FieldEquals, params: {path: value, value: {}}, resource: &index {apiVersion: *tests, kind: ConfigEntry, name: two/pods.default.Pod.db/db}}
          - {function: ResourceExists, resource: &secret {apiVersion: *tests, kind: SecretEntry, name: pod-default.db}}
    - name: touch
      resource: {action: Patch, manifest: {apiVersion: v1, kind: Pod, metadata: {name: db, labels: {tier: data}}}}
      waitSeconds: 30
      timeoutSeconds: 31
      expectations:
        allOf:
          # The stored entry is found, and is not written again.
          - {function: RequestsMade, params: {configurator: pod-config, value: 3}}
          - {function: RequestsMade, params: {configurator: pod-config, status: 200, value: 3}}
    - name: delete
      resource: {action: Delete, manifest: *pod}
      waitSeconds: 60
      timeoutSeconds: 61
      expectations:
        allOf:
          - {function: RequestsMade, params: {configurator: pod-config, value: 3}}
          - {function: ResourceNotExists, resource: *entry}
          - {function: ResourceNotExists, resource: *index}
          - {function: ResourceNotExists, resource: *secret}
