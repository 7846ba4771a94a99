apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata:
  name: workload-config
spec:
  watch:
    apiVersion: apps/v1
    kind: Deployment
    # The fields that the handlers read, besides the object's identity. A status change therefore triggers no run.
    fields:
      - .metadata.annotations
      - .spec.replicas
      - .spec.template.spec
  module: {file: workload_config.wasm}
  chain:
    phases:
      - {name: root}
      - {name: write}
    batch: {maxSize: 100, maxDelay: 200ms}
  deletion:
    by: Ledger
    phases:
      - {name: cleanup}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [namespaces], namespaces: ["*"], verbs: [get]}
    configstore:
      - {prefixes: ["resources/workload/"], verbs: [get, update, delete]}
