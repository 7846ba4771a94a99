apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: cronjob}
spec:
  watch: {apiVersion: batch.example.com/v2, kind: CronJob}
  module: {file: cronjob.wasm}
  chain: {phases: [{name: reconcile}]}
  cache: {reads: true, dependencies: true}
  webhooks:
    default: {handler: default}
    validate: {handler: validate}
    convert: {handler: convert}
  capabilities:
    kubernetes: [{apiGroups: [batch], resources: [jobs], namespaces: [SameAsObject], verbs: [list, create, delete]}]
