apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: kept}
spec:
  watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {role: tenant}}}
  manages: [{apiVersion: v1, kind: ConfigMap}, {apiVersion: v1, kind: Secret}]
  deletion: {sets: Keep}
  module:
    python: |
      import secrets

      from configurator_sdk import OnExisting, Output, desired_entry, desired_set
      from configurator_sdk.cluster import reconciler

      @reconciler
      def reconcile(tenant, cluster):
          login = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "tenant-login"}, "stringData": {"password": secrets.token_hex()}}
          settings = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "tenant-settings"}, "data": tenant["data"]}
          return Output().desired(desired_set(desired_entry("login", login, on_existing=OnExisting.CREATE_ONLY), desired_entry("settings", settings)))
---
apiVersion: v1
kind: ConfigMap
metadata: {name: tenant, namespace: default, labels: {role: tenant}}
data: {size: small}
