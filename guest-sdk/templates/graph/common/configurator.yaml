apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: my-module}
spec:
  watch: {apiVersion: example.org/v1, kind: MyKind}
  module: {file: my_module.wasm}
  # The host keeps the conditions Ready, Reconciling and Stalled on each object.
  statusConditions: true
  chain: {phases: [{name: root}]}
  # The kinds in the desired set, in the namespace of each object.
  manages:
    - {apiVersion: v1, kind: Service}
    - {apiVersion: apps/v1, kind: Deployment}
