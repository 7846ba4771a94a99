apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: secret-replicator}
spec:
  # Whoever can write Secrets in this namespace can put them into every other.
  watch: {apiVersion: v1, kind: Secret, namespaces: [shared]}
  module: {file: secret_replicator.wasm}
  chain: {phases: [{name: replicate}]}
  deletion: {by: Finalizer, phases: [{name: cleanup, handler: replicate}]}
  cache: {reads: true, dependencies: true}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [namespaces], namespaces: ["*"], verbs: [list]}
      - {apiGroups: [""], resources: [secrets], namespaces: ["*"], verbs: [list, apply, delete]}
