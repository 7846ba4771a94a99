---
# Configurators in the short form: one whose deletion would delete its members, and one that can have no sets.
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: short}
spec:
  watch: {apiVersion: example.org/v1, kind: Thing, labelSelector: {matchLabels: {role: short}}}
  module: {file: scripted.wasm}
  manages: [{apiVersion: v1, kind: ConfigMap}]
  chain: {phases: [{name: root}]}
  deletion: {sets: Delete}
  statusConditions: true
  parameters:
    root:
      status: {note: kept}
      desired:
        entries:
          - name: member
            object: {apiVersion: v1, kind: ConfigMap, metadata: {name: "{name}", labels: {part: short}}}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: pods}
spec:
  watch: {apiVersion: v1, kind: Pod}
  module: {file: scripted.wasm}
  reads: []
  chain: {phases: [{name: root}]}
  parameters: {root: {}}
