apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: visitors, labels: {team: reception}}
spec:
  watch: {version: v1, kind: ConfigMap, labelSelector: role=visitor}
  module: {file: scripted.wasm}
  phases: [{name: root}]
  deletion: {by: Ledger, phases: [{name: cleanup, handler: root}]}
  parameters:
    root:
      requests:
        - {name: register, put: {key: "{name}", value: present}}
        - {name: password, secret: "{name}-password"}
        # Each run changes the field, so another field manager would get a conflict.
        - name: badge
          apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: "{name}-badge", namespace: default}, data: {at: "{now}"}}
    cleanup:
      requests: [{name: unregister, remove: "{name}"}]
  capabilities:
    kubernetes: [{groups: [""], resources: [configmaps], verbs: [apply]}]
    configstore: [{prefixes: [basic/], verbs: [create, update, delete]}]
    secretstore: [{names: ["*-password"], verbs: [create]}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: ann, namespace: default, labels: {role: visitor}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: bob, namespace: default, labels: {role: visitor}}
---
apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: guests, labels: {team: reception}}
spec:
  watch: {version: v1, kind: ConfigMap, labelSelector: role=guest}
  module: {file: scripted.wasm}
  phases: [{name: root}]
  deletion: {by: Finalizer, phases: [{name: cleanup, handler: root}]}
  parameters:
    root:
      requests:
        - {name: register, put: {key: "{name}", value: present}}
        - {name: password, secret: "{name}-password"}
        # Each run changes the field, so another field manager would get a conflict.
        - name: badge
          apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: "{name}-badge", namespace: default}, data: {at: "{now}"}}
    cleanup:
      requests: [{name: unregister, remove: "{name}"}]
  capabilities:
    kubernetes: [{groups: [""], resources: [configmaps], verbs: [apply]}]
    configstore: [{prefixes: [basic/], verbs: [create, update, delete]}]
    secretstore: [{names: ["*-password"], verbs: [create]}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: cat, namespace: default, labels: {role: guest}}
