apiVersion: clusters.configurator.dev/v1alpha1
kind: ClusterDefinition
metadata: {name: store}
spec:
  topologies:
    - name: replicated
      default: true
      components:
        - {name: data, definition: store-.*}
        - {name: proxy, definition: proxy}
      orders: {provision: [data, proxy], update: [data, proxy], terminate: [proxy, data]}
    - name: sharded
      shardings:
        - {name: data, definition: store}
---
apiVersion: clusters.configurator.dev/v1alpha1
kind: ComponentDefinition
metadata: {name: store-7}
spec:
  serviceVersion: 7.2.0
  replicasLimit: {min: 1, max: 5}
  systemAccounts: [admin]
  configs: {store.conf: "appendonly yes\n"}
  runtime: {containers: [{name: store, image: "store:7.2.0", ports: [{name: store, containerPort: 6379}]}]}
---
apiVersion: clusters.configurator.dev/v1alpha1
kind: ComponentDefinition
metadata: {name: proxy}
spec:
  serviceVersion: 1.0.0
  runtime: {containers: [{name: proxy, image: "proxy:1.0.0"}]}
---
apiVersion: clusters.configurator.dev/v1alpha1
kind: ComponentVersion
metadata: {name: store}
spec:
  componentDefs: [store-7]
  releases:
    - {serviceVersion: 7.10.0, images: {store: "store:7.10.0"}}
---
apiVersion: clusters.configurator.dev/v1alpha1
kind: ShardingDefinition
metadata: {name: store}
spec:
  componentDef: store-.*
  shardsLimit: {min: 2, max: 8}
  sharedAccounts: [admin]
---
apiVersion: clusters.configurator.dev/v1alpha1
kind: BackupPolicyTemplate
metadata: {name: store}
spec:
  componentDefs: [store-.*]
  methods: [full, log]
  schedules:
    - {method: full, enabled: false, cronExpression: "0 0 * * *", retentionPeriod: 7d}
