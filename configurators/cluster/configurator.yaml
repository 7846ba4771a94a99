apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata:
  name: cluster
spec:
  watch:
    apiVersion: &version clusters.configurator.dev/v1alpha1
    kind: Cluster
    # The resync picks up changes to backup templates.
    resyncPeriod: 5m
    # A change of a definition, or of its status, reconciles all Clusters.
    related:
      - {apiVersion: *version, kind: ClusterDefinition, relation: Any}
      - {apiVersion: *version, kind: ComponentDefinition, relation: Any}
      - {apiVersion: *version, kind: ComponentVersion, relation: Any}
      - {apiVersion: *version, kind: ShardingDefinition, relation: Any}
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
        resources: [clusterdefinitions, componentdefinitions, componentversions, shardingdefinitions]
        namespaces: &all ["*"]
        verbs: [list, watch]
      - {apiGroups: *group, resources: [backuppolicytemplates, components], namespaces: *all, verbs: [list]}
      - {apiGroups: *group, resources: [clusters], namespaces: *all, verbs: [patch]}
      - {apiGroups: *group, resources: [backups], namespaces: *all, verbs: [get, list, delete]}
      - {apiGroups: *group, resources: [backuppolicies, backupschedules, components], namespaces: *all, verbs: &member [get, apply, delete, watch]}
      - {apiGroups: [""], resources: [secrets, services], namespaces: *all, verbs: *member}
    secretstore:
      - {names: ["clusters/*"], verbs: [get, create, update, delete]}
