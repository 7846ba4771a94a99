apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: hello-python}
spec:
  watch: {apiVersion: v1, kind: Namespace}
  chain: {phases: [{name: reconcile}]}
  sets: {}
  deletion: {sets: Delete}
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [apply, get, delete, watch]}]
  module:
    source:
      language: python
      inline: |
        from configurator_sdk.cluster import desired, reconciler

        @reconciler
        def reconcile(namespace, cluster):
            return desired(greeting={
                "apiVersion": "v1",
                "kind": "ConfigMap",
                "metadata": {"name": "greeting-python"},
                "data": {"text": f"hello, {namespace.name}"},
            })
