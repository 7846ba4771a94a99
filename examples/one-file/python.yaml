apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: hello}
spec:
  watch: {apiVersion: v1, kind: Namespace}
  manages: [{apiVersion: v1, kind: ConfigMap}]
  module:
    python: |
      from configurator_sdk.cluster import desired, reconciler

      @reconciler
      def reconcile(namespace, cluster):
          return desired(greeting={
              "apiVersion": "v1",
              "kind": "ConfigMap",
              "metadata": {"name": "greeting"},
              "data": {"text": f"hello, {namespace.name}"},
          })
