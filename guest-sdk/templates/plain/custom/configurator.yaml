apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: my-module}
spec:
  watch: {apiVersion: example.org/v1, kind: MyKind}
  module: {file: handler.py}
  # What the desired set of the handler `reconcile` may contain, in the namespace of its object.
  manages:
    - {apiVersion: apps/v1, kind: Deployment}
  # The host reports the condition Ready in the status of each object.
  statusConditions: true
