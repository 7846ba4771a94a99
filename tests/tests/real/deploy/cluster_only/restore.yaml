---
# A flow like `orders`, whose progress is in a backup without statuses.
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: refunds}
spec:
  watch: {apiVersion: example.org/v1, kind: Thing, namespaces: [default], labelSelector: {matchLabels: {role: refund}}}
  module: {file: scripted.wasm}
  machine:
    state: {in: ConfigMap}
    flows:
      Refund:
        steps:
          - stepName: Announce
            handler: root
            once: true
            parameters:
              script: {requests: [{name: announce, http: {method: POST, url: "http://ENDPOINT/once/announce/{name}"}}]}
          - stepName: Approve
            handler: root
            parameters:
              scripts: [{wait: {signals: [approved]}}, {}]
          - stepName: Pay
            handler: root
            once: true
            parameters:
              script: {requests: [{name: pay, http: {method: POST, url: "http://ENDPOINT/once/pay/{name}"}}]}
    phases:
      - {name: Refunding, flow: Refund, onDone: Done}
      - {name: Done, terminal: true}
  capabilities:
    http: [{hosts: ["ENDPOINT"], methods: [POST]}]
---
# A restore creates this Namespace, but finds `default` already there.
apiVersion: v1
kind: Namespace
metadata: {name: team}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: blogs, namespace: team}
---
apiVersion: configurator.dev/v1alpha1
kind: ConfiguratorPolicy
metadata: {name: team}
spec:
  namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: team}}
  capabilities:
    kubernetes:
      - {apiGroups: [example.org], resources: [things], verbs: [watch]}
      - {apiGroups: [apps, batch], resources: [deployments, jobs], verbs: [apply, get, delete, watch]}
    secretstore: [{names: ["*"], verbs: [get, create, update, delete]}]
    http: [{hosts: ["ENDPOINT"], methods: [POST]}]
---
# The set of a tenant: a generated password, a migration and a workload.
apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: blogs, namespace: team}
spec:
  serviceAccountName: blogs
  watch: {apiVersion: example.org/v1, kind: Thing}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
  sets: {}
  deletion: {by: Finalizer, phases: [{name: cleanup, handler: root}]}
  parameters:
    parameter: "1"
    root:
      desired:
        entries:
          - {name: password, secret: "{name}-password"}
          - name: migration
            dependsOn: [password]
            recreate: true
            object:
              apiVersion: batch/v1
              kind: Job
              metadata: {name: "{name}"}
              spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: "migrate:1"}]}}}
          - name: web
            dependsOn: [migration]
            readyWhen: observed
            object:
              apiVersion: apps/v1
              kind: Deployment
              metadata: {name: "{name}"}
              spec:
                selector: {matchLabels: {app: "{name}"}}
                template: {metadata: {labels: {app: "{name}"}}, spec: {containers: [{name: main, image: "web:{parameter}"}]}}
    cleanup: {requests: [{name: cleanup, http: {method: POST, url: "http://ENDPOINT/cleanup/{name}"}}]}
  capabilities:
    kubernetes:
      - {apiGroups: [apps], resources: [deployments], verbs: [apply, get, delete, watch]}
      - {apiGroups: [batch], resources: [jobs], verbs: [apply, get, delete, watch]}
    secretstore: [{names: ["*-password"], verbs: [get, create, update, delete]}]
    http: [{hosts: ["ENDPOINT"], methods: [POST]}]
