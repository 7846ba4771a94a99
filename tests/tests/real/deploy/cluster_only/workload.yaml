apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: things.example.org}
spec:
  group: example.org
  scope: Namespaced
  names: {kind: Thing, plural: things}
  versions:
    - name: v1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
---
# A set whose rollout waits until the test labels the first member as ready.
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: shops}
spec:
  watch: {apiVersion: example.org/v1, kind: Thing, labelSelector: {matchLabels: {role: shop}}}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
  sets: {undo: {keep: 5}}
  parameters:
    parameter: "1"
    root:
      desired:
        entries:
          - {name: password, secret: "{name}-password"}
          - name: first
            readyWhen: has(object.metadata.labels.ready) && object.metadata.labels.ready >= object.data.version
            object: {apiVersion: v1, kind: ConfigMap, metadata: {name: "{name}-first", labels: {part: first}}, data: {version: "{parameter}"}}
          - name: second
            dependsOn: [first, password]
            object: {apiVersion: v1, kind: ConfigMap, metadata: {name: "{name}-second", labels: {part: second}}, data: {version: "{parameter}"}}
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [configmaps], namespaces: [default], verbs: [apply, get, delete, watch]}]
    secretstore: [{names: ["*-password"], verbs: [get, create, update, delete]}]
---
# A flow with a `once` step on each side of an approval.
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: orders}
spec:
  watch: {apiVersion: example.org/v1, kind: Thing, labelSelector: {matchLabels: {role: order}}}
  module: {file: scripted.wasm}
  machine:
    flows:
      Order:
        steps:
          - stepName: Reserve
            handler: root
            once: true
            parameters:
              script: {requests: [{name: reserve, http: {method: POST, url: "http://ENDPOINT/once/reserve/{name}"}}]}
          - stepName: Approve
            handler: root
            parameters:
              scripts: [{wait: {signals: [approved]}, status: {step: Approve}}, {}]
          - stepName: Charge
            handler: root
            once: true
            parameters:
              script: {requests: [{name: charge, http: {method: POST, url: "http://ENDPOINT/once/charge/{name}"}}]}
    phases:
      - {name: Ordering, flow: Order, onDone: Done, onError: Interrupted}
      - {name: Done, terminal: true}
      - {name: Interrupted, stable: true}
  capabilities:
    http: [{hosts: ["ENDPOINT"], methods: [POST]}]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: visitors, namespace: default}
---
apiVersion: configurator.dev/v1alpha1
kind: ConfiguratorPolicy
metadata: {name: tenants}
spec:
  namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: default}}
  capabilities:
    kubernetes: [{apiGroups: [example.org], resources: [things], verbs: [watch]}]
    secretstore: [{names: ["*"], verbs: [get, create]}]
    http: [{hosts: ["ENDPOINT"], methods: [POST]}]
---
# The chain of a tenant. It sends a generated secret, so the request keeps its key only if the secret survives.
apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: visitors, namespace: default}
spec:
  serviceAccountName: visitors
  watch: {apiVersion: example.org/v1, kind: Thing, labelSelector: {matchLabels: {role: visitor}}}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}, {name: read, handler: root}, {name: register, handler: root}]}
  deletion: {by: Ledger, phases: [{name: cleanup, handler: root}]}
  parameters:
    root: {requests: [{name: token, secret: "{name}"}]}
    read: {requests: [{name: token, readSecret: "{name}"}]}
    register: {requests: [{name: register, http: {method: POST, url: "http://ENDPOINT/register/{name}", body: "{results}"}}]}
    cleanup: {requests: [{name: cleanup, http: {method: POST, url: "http://ENDPOINT/cleanup/{name}"}}]}
  capabilities:
    secretstore: [{names: ["*"], verbs: [get, create]}]
    http: [{hosts: ["ENDPOINT"], methods: [POST]}]
---
# A chain that writes to the config store of handlers.
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: notes}
spec:
  watch: {apiVersion: example.org/v1, kind: Thing, labelSelector: {matchLabels: {role: note}}}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}, {name: report, handler: root}]}
  parameters:
    root: {requests: [{name: note, put: {key: "{name}", value: kept}}]}
    report: {status: {note: written}}
  capabilities:
    configstore: [{prefixes: [basic/], verbs: [create, update]}]
