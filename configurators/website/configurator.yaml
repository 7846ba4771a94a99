apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: website}
spec:
  watch: {apiVersion: example.com/v1, kind: Website}
  module: {file: website.wasm}
  manages:
    - {apiVersion: v1, kind: ConfigMap}
    - {apiVersion: v1, kind: Service}
  reads:
    - {apiVersion: v1, kind: ConfigMap, names: [notice]}
