apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: accounts, namespace: default}
spec:
  watch: {apiVersion: example.com/v1, kind: Account}
  module: {file: accounts.wasm}
  serviceAccountName: accounts
  chain: {phases: [{name: reconcile}]}
  deletion: {by: Finalizer, phases: [{name: cleanup}]}
  endpoints:
    - name: users
      url: https://api.example.com/v1/users
      header: {prefix: "Bearer ", secret: {name: users-api}}
  capabilities:
    http: [{hosts: ["api.example.com"], methods: [GET, POST, PATCH, DELETE]}]
    kubernetes: [{apiGroups: [""], resources: [secrets], names: ["*-password"], verbs: [apply]}]
    secretstore: [{names: ["accounts/*"], verbs: [get, create, delete]}]
