apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata:
  name: cluster
spec:
  # The resync picks up changes of definitions and templates.
  watch: {apiVersion: clusters.configurator.dev/v1alpha1, kind: Cluster, resyncPeriod: 5m}
  module: {file: cluster.wasm}
  chain:
    phases:
      - name: reconcile
        pipeline:
          - name: deletion
          - name: assure-meta
          - name: load-references
          - name: normalization
          - name: shared-accounts
          - name: placement
          - name: services
          - name: restore
          - name: components
          - name: component-status
          - name: backup-policy
          - name: ownership
          - name: status
  deletion:
    phases:
      - name: delete
        pipeline:
          - name: deletion
  # The phase of a Cluster follows the phases of its Components.
  sets: {rerunOnMemberChange: true, undo: {keep: 5}}
  parameters:
    # The Kubernetes contexts that the step `placement` chooses from.
    contexts: []
  capabilities:
    kubernetes:
      - apiGroups: &group [clusters.configurator.dev]
        resources: [backuppolicytemplates, clusterdefinitions, componentdefinitions, components, componentversions, shardingdefinitions]
        namespaces: &all ["*"]
        verbs: [list]
      - {apiGroups: *group, resources: [clusters], namespaces: *all, verbs: [patch]}
      - {apiGroups: *group, resources: [backups], namespaces: *all, verbs: [get, list, delete]}
      - {apiGroups: *group, resources: [backuppolicies, backupschedules, components], namespaces: *all, verbs: &member [get, apply, delete, watch]}
      - {apiGroups: [""], resources: [secrets, services], namespaces: *all, verbs: *member}
    secretstore:
      - {names: ["clusters/*"], verbs: [get, create, update, delete]}
