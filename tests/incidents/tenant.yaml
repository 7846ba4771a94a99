# A tenant that uses every kind of grant.
apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: widgets, namespace: shop}
spec:
  watch:
    apiVersion: example.com/v1
    kind: Widget
    related: [{apiVersion: v1, kind: Pod}]
  module: {file: webhooks.wasm}
  modules:
    scripted: {file: scripted.wasm}
  chain:
    phases:
      - {name: read, pipeline: [{name: root, module: scripted}]}
      - {name: write, pipeline: [{name: root, module: scripted}]}
  parameters:
    read:
      requests: [{name: account, kubernetes: {verb: get, plural: serviceaccounts, kind: ServiceAccount, namespace: "{namespace}", name: default}}]
    write:
      desired:
        entries: [{name: member, object: {apiVersion: v1, kind: ConfigMap, metadata: {name: "{name}", namespace: "{namespace}"}}}]
  parametersFrom: [{secret: {name: parameters}}]
  endpoints: [{name: api, url: "https://127.0.0.1:1/", header: {secret: {name: login}}}]
  cache: {reads: true}
  sets: {}
  webhooks:
    default: {handler: default, operations: [Create]}
  capabilities:
    http: [{hosts: ["127.0.0.1:1"], methods: [GET]}]
    kubernetes:
      - {apiGroups: [example.com], resources: [widgets], verbs: [patch]}
      - {apiGroups: [""], resources: [serviceaccounts], verbs: [get]}
      - {apiGroups: [""], resources: [configmaps], verbs: [get, list, watch, apply, delete]}
      - {apiGroups: [""], resources: [pods], verbs: [watch]}
