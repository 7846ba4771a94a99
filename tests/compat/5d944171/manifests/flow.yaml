apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: releases.example.org}
spec:
  group: example.org
  scope: Namespaced
  names: {kind: Release, plural: releases}
  versions:
    - name: v1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterFlow
metadata: {name: release}
spec:
  flowName: Release
  steps:
    - stepName: Stage
      handler: root
      once: true
      parameters:
        script:
          output: "staged {name}"
          requests:
            # A second run of this step would change the ConfigMap.
            - name: stage
              apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: "{name}-staged", namespace: default}, data: {at: "{now}"}}
    - stepName: Approve
      handler: root
      parameters:
        scripts: [{wait: {signals: [approved]}}, {output: "{cause}"}]
    - stepName: Publish
      handler: root
      parameters:
        script:
          requests:
            - name: publish
              apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: "{name}-published", namespace: default}, data: {outputs: "{outputs}"}}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: releases}
spec:
  watch: {apiVersion: example.org/v1, kind: Release}
  module: {file: scripted.wasm}
  machine:
    phases:
      - {name: Releasing, flow: Release, onDone: Released, onError: Interrupted}
      - {name: Released, terminal: true}
      - {name: Interrupted, stable: true}
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [configmaps], namespaces: [default], verbs: [apply]}]
