# The StatefulSet never becomes ready, because the cluster runs no Pods.
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: databases}
spec:
  watch: {apiVersion: example.com/v1, kind: Database}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
  sets: {}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [configmaps, serviceaccounts, services], namespaces: [shop], verbs: [apply, get, delete, watch]}
      - {apiGroups: [apps], resources: [statefulsets], namespaces: [shop], verbs: [apply, get, delete, watch]}
  parameters:
    root:
      desired:
        entries:
          - name: account
            object: {apiVersion: v1, kind: ServiceAccount, metadata: {name: "{name}-account"}}
          - name: settings
            object: {apiVersion: v1, kind: ConfigMap, metadata: {name: "{name}-settings"}}
          - name: peers
            object: {apiVersion: v1, kind: Service, metadata: {name: "{name}-peers"}, spec: {clusterIP: None, ports: [{port: 5432}]}}
          - name: postgres
            dependsOn: [account, settings, peers]
            object:
              apiVersion: apps/v1
              kind: StatefulSet
              metadata: {name: "{name}-postgres"}
              spec:
                replicas: 3
                serviceName: "{name}-peers"
                selector: {matchLabels: {database: "{name}"}}
                template:
                  metadata: {labels: {database: "{name}"}}
                  spec: {containers: [{name: postgres, image: "postgres:17"}]}
          - name: dashboard
            dependsOn: [settings]
            object: {apiVersion: v1, kind: ConfigMap, metadata: {name: "{name}-dashboard"}}
          - name: primary
            dependsOn: [postgres]
            object: {apiVersion: v1, kind: Service, metadata: {name: "{name}-primary"}, spec: {clusterIP: None, ports: [{port: 5432}]}}
          - name: replicas
            dependsOn: [postgres]
            object: {apiVersion: v1, kind: Service, metadata: {name: "{name}-replicas"}, spec: {clusterIP: None, ports: [{port: 5432}]}}
          - name: connection
            dependsOn: [primary, replicas]
            object: {apiVersion: v1, kind: ConfigMap, metadata: {name: "{name}-connection"}}
---
apiVersion: example.com/v1
kind: Database
metadata: {namespace: shop, name: orders}
