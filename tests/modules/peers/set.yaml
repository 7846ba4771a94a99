apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: set}
spec:
  watch: {apiVersion: bench.example/v1, kind: App}
  manages:
    - {apiVersion: v1, kind: ConfigMap}
    - {apiVersion: v1, kind: Service}
    - {apiVersion: v1, kind: ServiceAccount}
  statusConditions: true
  module: {file: peers.wasm}
  chain: {phases: [{name: app}]}
