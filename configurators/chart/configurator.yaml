# Runs the chart in example/. `configurator new --from-chart` writes such a file for your chart.
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata:
  name: guestbooks
spec:
  watch: {apiVersion: charts.example.org/v1alpha1, kind: Guestbook}
  module: {file: example}
  chain: {phases: [{name: release}]}
  deletion: {by: Finalizer, phases: [{name: uninstall}]}
  sets:
    undo: {maxBytes: 8388608}
  cache: {reads: true, dependencies: true}
  statusConditions: true
  limits: {deadline: 2m, memory: 176Mi, inputSize: 32Mi, outputSize: 32Mi}
  capabilities:
    # The record of each release is charts/GROUP/KIND/NAMESPACE/NAME.
    secretstore:
      - {names: ["charts/charts.example.org/Guestbook/*"], verbs: [get, update, delete]}
    kubernetes:
      # .Capabilities
      - {apiGroups: [apidiscovery.k8s.io], resources: [kinds], namespaces: &all ["*"], verbs: [list]}
      # spec.valuesFrom, and the releases of Helm
      - {apiGroups: [""], resources: [configmaps], namespaces: *all, verbs: [get]}
      - {apiGroups: [""], resources: [secrets], namespaces: *all, verbs: [get, list]}
      # crds/
      - apiGroups: [apiextensions.k8s.io]
        resources: [customresourcedefinitions]
        names: [entries.guestbook.example.org]
        namespaces: *all
        verbs: [get, create]
      # templates/
      - apiGroups: [""]
        resources: [configmaps, persistentvolumeclaims, secrets, services]
        namespaces: *all
        verbs: &verbs [get, apply, delete, watch]
      - {apiGroups: [apps], resources: [deployments], namespaces: *all, verbs: *verbs}
      - {apiGroups: [batch], resources: [jobs], namespaces: *all, verbs: *verbs}
      - {apiGroups: [guestbook.example.org], resources: [entries], namespaces: *all, verbs: *verbs}
