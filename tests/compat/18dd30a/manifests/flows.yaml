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
kind: Flow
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
kind: Configurator
metadata: {name: in-status}
spec:
  mode: Machine
  state: {in: Status}
  watch: {group: example.org, version: v1, kind: Release, labelSelector: state=status}
  module: {file: scripted.wasm}
  phases:
    - {name: Releasing, flow: Release, onDone: Released, onError: Interrupted}
    - {name: Released, terminal: true}
    - {name: Interrupted, stable: true}
  capabilities:
    kubernetes: [{groups: [""], resources: [configmaps], verbs: [apply]}]
---
apiVersion: example.org/v1
kind: Release
metadata: {name: status, namespace: default, labels: {state: status}}
---
apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: in-map}
spec:
  mode: Machine
  state: {in: ConfigMap}
  watch: {group: example.org, version: v1, kind: Release, labelSelector: state=map}
  module: {file: scripted.wasm}
  phases:
    - {name: Releasing, flow: Release, onDone: Released, onError: Interrupted}
    - {name: Released, terminal: true}
    - {name: Interrupted, stable: true}
  capabilities:
    kubernetes: [{groups: [""], resources: [configmaps], verbs: [apply]}]
---
apiVersion: example.org/v1
kind: Release
metadata: {name: map, namespace: default, labels: {state: map}}
---
apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: in-store}
spec:
  mode: Machine
  state: {in: ConfigStore}
  watch: {group: example.org, version: v1, kind: Release, labelSelector: state=store}
  module: {file: scripted.wasm}
  phases:
    - {name: Releasing, flow: Release, onDone: Released, onError: Interrupted}
    - {name: Released, terminal: true}
    - {name: Interrupted, stable: true}
  capabilities:
    kubernetes: [{groups: [""], resources: [configmaps], verbs: [apply]}]
---
apiVersion: example.org/v1
kind: Release
metadata: {name: store, namespace: default, labels: {state: store}}
