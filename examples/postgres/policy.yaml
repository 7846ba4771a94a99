apiVersion: v1
kind: ServiceAccount
metadata: {name: postgres-operator, namespace: default}
---
apiVersion: configurator.dev/v1alpha1
kind: ConfiguratorPolicy
metadata: {name: postgres}
spec:
  namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: default}}
  capabilities:
    exec: [{pods: ["*-postgres-0"], containers: [postgres], programs: [psql, pg_dumpall]}]
    http: [{hosts: ["s3.example.com"], methods: [PUT, HEAD]}]
    kubernetes:
      - {apiGroups: [""], resources: [secrets], names: ["*-login"], verbs: [get, create, replace]}
      - {apiGroups: [""], resources: [services], verbs: [apply, get, list, delete, watch]}
      - {apiGroups: [apps], resources: [statefulsets], verbs: [apply, get, list, delete, watch]}
      # Only the host reads these: the watched objects, the handler's text, and the keys of the stores.
      - {apiGroups: [example.com], resources: [postgreses], verbs: [watch]}
      - {apiGroups: [""], resources: [configmaps], names: [postgres-operator], verbs: [get]}
      - {apiGroups: [""], resources: [secrets], names: ["*-store"], verbs: [get]}
