apiVersion: infra.testplane.io/v1alpha1
kind: IntegrationTest
metadata: {name: a-database-gets-a-larger-class}
spec:
  steps:
    - name: storage
      resource:
        manifest:
          apiVersion: v1
          kind: PersistentVolume
          metadata: {name: "${test.name}"}
          spec:
            {storageClassName: shared, accessModes: [ReadWriteMany], capacity: {storage: 10Gi}, hostPath: {path: /shared},
             claimRef: {namespace: "${test.namespace}", name: orders-data}}
    - name: create
      resource:
        manifest:
          apiVersion: &version db.example.org/v1
          kind: SharedStorageCluster
          metadata: {name: orders}
          spec: {classInfo: {className: small}, version: 1.0.0, roReplicas: 1, storage: {size: 10Gi}}
      expectations:
        allOf:
          - {function: Partial, params: {object: {status: {clusterStatus: Running, endpoints: {rw: "orders-rw.${test.namespace}.svc:5432"}}}}}
          - {function: PodsReady, params: {count: 3}, resource: &pods {apiVersion: v1, kind: Pod, labelSelector: {db.example.org/cluster: orders}}}
          - {function: FieldEquals, params: {path: data, value: {rw: orders-rw, ro: orders-ro-0}}, resource: {apiVersion: v1, kind: ConfigMap, name: orders-topology}}
        never:
          - &interrupted {function: FieldEquals, params: {path: status.clusterStatus, value: Interrupt}}
    - name: modify
      resource:
        action: Patch
        manifest: {apiVersion: *version, kind: SharedStorageCluster, metadata: {name: orders}, spec: {classInfo: {className: medium}}}
      expectations:
        allOf:
          - {function: Partial, params: {object: {status: {clusterStatus: Running, classInfo: {className: medium}}}}}
          - function: CEL
            params: {expression: "objects.filter(pod, pod.spec.containers[0].name == 'database' && pod.spec.containers[0].resources.limits.memory == '8Gi').size() == 2"}
            resource: *pods
        never: [*interrupted]
    - name: delete
      resource:
        action: Delete
        manifest: {apiVersion: *version, kind: SharedStorageCluster, metadata: {name: orders}}
      expectations:
        allOf:
          - {function: ResourceNotExists, resource: *pods}
  cleanup: {policy: Always}
