apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata:
  name: component
spec:
  # The resync picks up changes to definitions.
  watch: {apiVersion: clusters.configurator.dev/v1alpha1, kind: Component, resyncPeriod: 5m}
  module: {file: component.wasm}
  chain:
    phases:
      - name: reconcile
        pipeline:
          - name: definition
          - name: accounts
          - name: workload
          - name: status
  deletion:
    phases:
      - name: deleting
  # The phase of a Component follows its StatefulSet.
  sets: {rerunOnMemberChange: true}
  capabilities:
    kubernetes:
      - {apiGroups: &group [clusters.configurator.dev], resources: [componentdefinitions], namespaces: &all ["*"], verbs: [get]}
      - {apiGroups: *group, resources: [componentversions], namespaces: *all, verbs: [list]}
      - {apiGroups: [apps], resources: [statefulsets], namespaces: *all, verbs: &member [get, apply, delete, watch]}
      - {apiGroups: [""], resources: [configmaps, secrets, services], namespaces: *all, verbs: *member}
      - {apiGroups: [""], resources: [pods], namespaces: *all, verbs: [list, delete]}
    secretstore:
      - {names: ["components/*"], verbs: [get, create, update, delete]}
