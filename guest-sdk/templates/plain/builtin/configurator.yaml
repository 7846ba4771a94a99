apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: my-module}
spec:
  watch: {apiVersion: v1, kind: Namespace}
  module: {file: handler.py}
  # What the handler `reconcile` may read in the watched Namespace. It runs again when that changes.
  reads:
    - {apiVersion: v1, kind: ConfigMap, names: [team]}
  # What its desired set may contain.
  manages:
    - {apiVersion: v1, kind: ConfigMap, names: [hello]}
