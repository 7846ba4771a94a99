apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: machine}
spec:
  watch: {apiVersion: test.example/v1, kind: App}
  module: {file: conformance.wasm}
  machine:
    state: {in: ConfigStore}
    phases:
      - name: Creating
        serial: [{handler: straight-step}, {handler: straight-edges, once: true}]
        onDone: Running
        onError: Interrupted
      - {name: Running, stable: true, upkeep: straight-members}
      - {name: Interrupted, stable: true}
  sets: {}
  capabilities:
    configstore: [{prefixes: [""], verbs: [get]}]
    http: [{hosts: [api.example], methods: [GET, POST]}]
    kubernetes:
      - {apiGroups: [""], resources: [configmaps, secrets], namespaces: [default], verbs: [get, list]}
      - {apiGroups: [apps], resources: [deployments], namespaces: [default], verbs: [apply, get, delete, watch]}
