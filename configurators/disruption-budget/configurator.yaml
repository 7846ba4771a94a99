apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata:
  namespace: team-a
  name: disruption-budget
spec:
  watch:
    apiVersion: apps/v1
    kind: Deployment
    # The fields that the handler reads, besides the object's identity. A status change therefore triggers no run.
    fields: [.spec.selector]
  module: {file: disruption_budget.wasm}
  chain:
    phases:
      - {name: root}
  capabilities:
    kubernetes:
      - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [apply]}
