# The quota of the namespace marketing has no room for a ConfigMap.
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: websites}
spec:
  watch: {apiVersion: example.com/v1, kind: Website}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [apply, get, list, watch]}]
  parameters:
    root:
      requests:
        - {name: themes, kubernetes: {verb: list, plural: configmaps, kind: ConfigMap, namespace: shop, labels: theme, cached: true}}
        - {name: pages, apply: {apiVersion: v1, kind: ConfigMap, metadata: {namespace: "{namespace}", name: "{name}-pages"}}}
---
apiVersion: example.com/v1
kind: Website
metadata: {namespace: marketing, name: spring-sale}
---
apiVersion: example.com/v1
kind: Website
metadata: {namespace: shop, name: storefront}
---
apiVersion: example.com/v1
kind: Website
metadata: {namespace: shop, name: help-center}
