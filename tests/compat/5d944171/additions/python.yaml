apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: hello-python}
spec:
  watch: {apiVersion: v1, kind: Namespace}
  manages: [{apiVersion: v1, kind: ConfigMap}]
  reads: [{apiVersion: v1, kind: Secret, names: [team]}]
  module:
    python: |
      from configurator_sdk.cluster import desired, reconciler
      from configurator_sdk.kubernetes import SECRET

      @reconciler
      def reconcile(namespace, cluster):
          name = "team" if cluster.get(SECRET, namespace.name, "team") else namespace.name
          return desired(greeting={
              "apiVersion": "v1",
              "kind": "ConfigMap",
              "metadata": {"name": "greeting-python"},
              "data": {"text": f"hello, {name}"},
          })
