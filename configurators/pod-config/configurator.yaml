apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata:
  name: pod-config
spec:
  watch:
    apiVersion: v1
    kind: Pod
    # The fields that the handlers read, besides the object's identity. A status change therefore triggers no run.
    fields:
      - .metadata.labels
      - .metadata.annotations
      - .metadata.ownerReferences
      - .spec.nodeName
  module: {file: pod_config.wasm}
  chain:
    phases:
      - {name: root}
      - {name: write, handler: write-config}
  deletion:
    by: Ledger
    phases:
      - {name: cleanup}
      - {name: delete, handler: delete-config}
  capabilities:
    kubernetes:
      # With `watch`, `configurator rbac` grants the watches that answer the cached reads.
      - {apiGroups: [""], resources: [nodes, namespaces], namespaces: ["*"], verbs: [get, watch]}
      - {apiGroups: [apps], resources: [deployments, replicasets, statefulsets, daemonsets], namespaces: ["*"], verbs: [get, watch]}
      - {apiGroups: [batch], resources: [jobs], namespaces: ["*"], verbs: [get, watch]}
      - {apiGroups: [""], resources: [configmaps], namespaces: ["*"], names: ["*-config"], verbs: [apply]}
    configstore:
      - {prefixes: ["resources/pod/"], verbs: [get, update, delete]}
      - {prefixes: ["appconf/", "two/pods."], verbs: [update, delete]}
    secretstore:
      - {names: ["pod-*"], verbs: [create, delete]}
