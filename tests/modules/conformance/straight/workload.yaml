apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: workload}
spec:
  watch: {apiVersion: test.example/v1, kind: App}
  module: {file: conformance.wasm}
  chain: {phases: [{name: straight-workload}]}
  endpoints: [{name: api, url: "https://api.example/v1"}]
  capabilities:
    exec: [{namespaces: [default], pods: [db-0], containers: ["*"], programs: [dump, load]}]
    http: [{hosts: [api.example], methods: [GET]}]
    kubernetes:
      - {apiGroups: [""], resources: [pods], subresources: [log], namespaces: [default], verbs: [get]}
      - {apiGroups: [authorization.k8s.io], resources: [localsubjectaccessreviews], namespaces: [default], verbs: [create]}
      - {apiGroups: [apidiscovery.k8s.io], resources: [kinds], namespaces: ["*"], verbs: [list]}
