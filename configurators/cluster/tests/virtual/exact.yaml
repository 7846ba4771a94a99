# Checks the written objects and the numbers of requests. These numbers hold only in virtual time.
apiVersion: &tests infra.testplane.io/v1alpha1
kind: IntegrationTest
metadata: {name: a-cluster-is-made-exactly}
spec:
  steps:
    - name: create
      resource:
        manifest: &cluster
          apiVersion: &version clusters.configurator.dev/v1alpha1
          kind: Cluster
          metadata: {name: shop}
          spec: {clusterDef: store, topology: replicated, terminationPolicy: Delete}
      outputs: {uid: metadata.uid}
      waitSeconds: 30
      timeoutSeconds: 31
      expectations:
        allOf:
          - {function: Condition, params: {type: Ready}}
          - {function: Labels, params: {labels: {clusters.configurator.dev/cluster-definition: store}}}
          - {function: RequestsMade, params: {configurator: cluster, status: 201, value: 4}}
          - {function: RequestsMade, params: {configurator: cluster, verb: patch, value: 2}}
          - {function: RequestsMade, params: {configurator: component, status: 201, value: 9}}
          # Each of up to nine runs reads each kind once.
          - {function: RequestsMade, params: {configurator: cluster, verb: list, resource: backuppolicytemplates, operator: "<=", value: 9}}
          - {function: RequestsMade, params: {configurator: cluster, verb: list, resource: clusterdefinitions, operator: "<=", value: 9}}
          - {function: RequestsMade, params: {configurator: cluster, verb: list, resource: componentdefinitions, operator: "<=", value: 9}}
          - {function: RequestsMade, params: {configurator: cluster, verb: list, resource: componentversions, operator: "<=", value: 9}}
          - {function: RequestsMade, params: {configurator: cluster, verb: list, resource: shardingdefinitions, operator: "<=", value: 9}}
          - {function: RequestsMade, params: {configurator: cluster, verb: list, resource: components, operator: "<=", value: 10}}
          - {function: RequestsMade, params: {configurator: component, verb: get, resource: componentdefinitions, operator: "<=", value: 8}}
          - {function: RequestsMade, params: {configurator: component, verb: list, resource: componentversions, operator: "<=", value: 8}}
          - {function: RequestsMade, params: {configurator: component, verb: get, resource: statefulsets, operator: "<=", value: 8}}
          - {function: RequestsMade, params: {configurator: component, verb: list, resource: pods, operator: "<=", value: 8}}
    - name: written
      timeoutSeconds: 1
      expectations:
        allOf:
          - {function: ResourceExists, resource: &password {apiVersion: *tests, kind: SecretEntry, name: components/default/shop-data-account-admin}}
          - function: Partial
            resource: {apiVersion: *version, kind: Component, name: shop-data}
            params:
              object:
                metadata: {labels: {app.kubernetes.io/component: data, app.kubernetes.io/instance: shop, clusters.configurator.dev/cluster-uid: &uid "${steps.create.uid}"}}
                spec: {componentDef: store-7, replicas: 1, serviceVersion: 7.10.0}
          - function: Partial
            resource: {apiVersion: *version, kind: Component, name: shop-proxy}
            params:
              object:
                metadata: {labels: {app.kubernetes.io/component: proxy, app.kubernetes.io/instance: shop, clusters.configurator.dev/cluster-uid: *uid}}
                spec: {componentDef: proxy, replicas: 1, serviceVersion: 1.0.0}
          - function: Partial
            resource: {apiVersion: *version, kind: BackupPolicy, name: shop-data-store}
            params:
              object:
                metadata: &backup {labels: {app.kubernetes.io/instance: shop, clusters.configurator.dev/cluster-uid: *uid}}
                spec: {methods: [full, log], targets: [shop-data]}
          - function: Partial
            resource: {apiVersion: *version, kind: BackupSchedule, name: shop-data-store}
            params:
              object:
                metadata: *backup
                spec: {backupPolicyName: shop-data-store, schedules: [{method: full, enabled: false, cronExpression: "0 0 * * *", retentionPeriod: 7d}]}
          - function: Partial
            resource: {apiVersion: v1, kind: Secret, name: shop-data-account-admin}
            params:
              object:
                metadata: &data {labels: {app.kubernetes.io/component: data, app.kubernetes.io/instance: shop, clusters.configurator.dev/component: shop-data}}
                data: {username: YWRtaW4=}
          - {function: FieldExists, params: {path: data.password}, resource: {apiVersion: v1, kind: Secret, name: shop-data-account-admin}}
          - function: Partial
            resource: {apiVersion: v1, kind: Service, name: shop-data-headless}
            params:
              object:
                metadata: *data
                spec: {clusterIP: "None", publishNotReadyAddresses: true, selector: &data-pods {clusters.configurator.dev/component: shop-data}}
          - function: Partial
            resource: {apiVersion: v1, kind: Service, name: shop-data}
            params:
              object:
                metadata: *data
                spec: {ports: [{name: store, port: 6379, protocol: TCP}], selector: *data-pods}
          - function: Partial
            resource: {apiVersion: v1, kind: ConfigMap, name: shop-data-env}
            params:
              object:
                metadata: *data
                data: {COMPONENT_NAME: shop-data, COMPONENT_REPLICAS: "1", SERVICE_VERSION: 7.10.0}
          - function: Partial
            resource: {apiVersion: v1, kind: ConfigMap, name: shop-data-config}
            params:
              object:
                metadata: *data
                data: {store.conf: "appendonly yes\n"}
          - function: Partial
            resource: {apiVersion: apps/v1, kind: StatefulSet, name: shop-data}
            params:
              object:
                metadata: *data
                spec:
                  serviceName: shop-data-headless
                  replicas: 1
                  template:
                    metadata: *data
                    spec:
                      containers:
                        - name: store
                          image: store:7.10.0
                          env: [{name: ADMIN_PASSWORD, valueFrom: {secretKeyRef: {name: shop-data-account-admin, key: password}}}]
                          envFrom: [{configMapRef: {name: shop-data-env}}]
                          ports: [{name: store, containerPort: 6379}]
                          volumeMounts: [{name: config, mountPath: /etc/config}]
                      volumes: [{name: config, configMap: {name: shop-data-config}}]
          - function: Partial
            resource: {apiVersion: v1, kind: Service, name: shop-proxy-headless}
            params:
              object:
                metadata: &proxy {labels: {app.kubernetes.io/component: proxy, app.kubernetes.io/instance: shop, clusters.configurator.dev/component: shop-proxy}}
                spec: {clusterIP: "None", publishNotReadyAddresses: true, selector: {clusters.configurator.dev/component: shop-proxy}}
          - function: Partial
            resource: {apiVersion: v1, kind: ConfigMap, name: shop-proxy-env}
            params:
              object:
                metadata: *proxy
                data: {COMPONENT_NAME: shop-proxy, COMPONENT_REPLICAS: "1", SERVICE_VERSION: 1.0.0}
          - function: Partial
            resource: {apiVersion: apps/v1, kind: StatefulSet, name: shop-proxy}
            params:
              object:
                metadata: *proxy
                spec:
                  serviceName: shop-proxy-headless
                  replicas: 1
                  template: {metadata: *proxy, spec: {containers: [{name: proxy, image: "proxy:1.0.0", envFrom: [{configMapRef: {name: shop-proxy-env}}]}]}}
    - name: delete
      resource: {action: Delete, manifest: *cluster}
      timeoutSeconds: 30
      expectations:
        allOf:
          - {function: RequestsMade, params: {configurator: cluster, verb: delete, value: 4}}
          - {function: RequestsMade, params: {configurator: component, verb: delete, value: 10}}
          - {function: ResourceNotExists, resource: *password}
