# Checks the written objects and the numbers of requests. These numbers hold only in virtual time.
apiVersion: &tests infra.testplane.io/v1alpha1
kind: IntegrationTest
metadata: {name: a-database-is-made-exactly}
spec:
  steps:
    - name: class
      resource: {manifest: {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: shared}, provisioner: example.org/shared}}
    - name: create
      resource:
        manifest: &database
          apiVersion: db.example.org/v1
          kind: SharedStorageCluster
          metadata: {name: db}
          spec: {classInfo: {className: small}, version: 1.0.0, roReplicas: 0, storage: {size: 10Gi}}
      outputs: {uid: metadata.uid}
      waitSeconds: 30
      timeoutSeconds: 31
      expectations:
        allOf:
          - {function: FieldEquals, params: {path: status.clusterStatus, value: Running}}
          - {function: RequestsMade, params: {configurator: shared-storage-cluster, status: 201, value: 8}}
          - {function: RequestsMade, params: {configurator: shared-storage-cluster, target: secretstore, value: 1}}
    - name: written
      timeoutSeconds: 1
      expectations:
        allOf:
          - {function: ResourceExists, resource: &password {apiVersion: *tests, kind: SecretEntry, name: db-default.db}}
          - function: Partial
            resource: {apiVersion: v1, kind: ConfigMap, name: db-meta}
            params:
              object:
                metadata: &owned
                  labels: {db.example.org/cluster: db}
                  ownerReferences: &owners [{apiVersion: db.example.org/v1, kind: SharedStorageCluster, name: db, uid: "${steps.create.uid}", controller: true}]
                data: {CLUSTER_ID: "${steps.create.uid}", CLUSTER_NAME: db, PASSWORD_SECRET: db-default.db, PORT: "5432"}
          - function: Partial
            resource: {apiVersion: v1, kind: PersistentVolumeClaim, name: db-data}
            params:
              object:
                metadata: *owned
                spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 10Gi}}, storageClassName: shared}
          - function: Partial
            resource: {apiVersion: v1, kind: Pod, name: db-rw}
            params:
              object:
                metadata: {annotations: {db.example.org/made-for: small 1.0.0}, labels: &rw {db.example.org/cluster: db, db.example.org/role: rw}, ownerReferences: *owners}
                spec:
                  containers:
                    - name: database
                      image: registry.example.org/shared-db:1.0.0
                      args: [--role, rw]
                      envFrom: [{configMapRef: {name: db-meta}}]
                      resources: {limits: {memory: 1Gi}, requests: {cpu: 500m, memory: 1Gi}}
                      volumeMounts: [{name: data, mountPath: /data}]
                  volumes: [{name: data, persistentVolumeClaim: {claimName: db-data}}]
          - function: Partial
            resource: {apiVersion: v1, kind: ConfigMap, name: db-manager}
            params:
              object:
                metadata: *owned
                data: {TOPOLOGY: db-topology}
          - function: Partial
            resource: {apiVersion: v1, kind: Pod, name: db-manager}
            params:
              object:
                metadata: {labels: {db.example.org/cluster: db, db.example.org/role: manager}, ownerReferences: *owners}
                spec: {containers: [{name: manager, image: "registry.example.org/cluster-manager:1", envFrom: [{configMapRef: {name: db-manager}}]}]}
          - function: Partial
            resource: {apiVersion: v1, kind: ConfigMap, name: db-topology}
            params:
              object:
                metadata: *owned
                data: {rw: db-rw, ro: ""}
          - function: Partial
            resource: {apiVersion: v1, kind: Service, name: db-rw}
            params:
              object:
                metadata: *owned
                spec: {ports: &ports [{name: database, port: 5432}], selector: *rw}
          - function: Partial
            resource: {apiVersion: v1, kind: Service, name: db-ro}
            params:
              object:
                metadata: *owned
                spec: {ports: *ports, selector: {db.example.org/cluster: db, db.example.org/role: ro}}
    - name: delete
      resource: {action: Delete, manifest: *database}
      timeoutSeconds: 30
      expectations:
        allOf:
          - {function: RequestsMade, params: {configurator: shared-storage-cluster, target: secretstore, value: 1}}
          - {function: ResourceNotExists, resource: *password}
