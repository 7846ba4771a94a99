apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: held}
spec:
  watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {role: held}}}
  module:
    file: scripted.wasm
    rollout: {rehearse: {holdOn: [Update]}}
  chain: {phases: [{name: root}]}
  sets: {}
  parameters:
    root: {desiredAt: /data/set}
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [configmaps, secrets], namespaces: ["*"], verbs: [apply, get, delete, watch]}]
    secretstore: [{names: ["*-token"], verbs: [get, create, update, delete]}]
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: stepped}
spec:
  watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {role: stepped}}}
  module:
    file: scripted.wasm
    rollout: {rehearse: {holdOn: [Delete]}, canary: {steps: [50], duration: 876000h}}
  chain: {phases: [{name: root}]}
  sets: {}
  parameters:
    root: {desiredAt: /data/set}
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [configmaps, secrets], namespaces: ["*"], verbs: [apply, get, delete, watch]}]
    secretstore: [{names: ["*-token"], verbs: [get, create, update, delete]}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: held-1, namespace: default, labels: {role: held}}
data:
  set: '{"entries": [{"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "held-1-page"}, "data": {"version": "first"}}}]}'
  next: '{"entries": [{"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "held-1-page"}, "data": {"version": "next"}}}]}'
---
apiVersion: v1
kind: ConfigMap
metadata: {name: held-2, namespace: default, labels: {role: held}}
data:
  set: '{"entries": [{"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "held-2-page"}, "data": {"version": "first"}}}]}'
  next: '{"entries": [{"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "held-2-page"}, "data": {"version": "next"}}}]}'
---
apiVersion: v1
kind: ConfigMap
metadata: {name: held-3, namespace: default, labels: {role: held}}
data:
  set: '{"entries": [{"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "held-3-page"}, "data": {"version": "first"}}}]}'
  next: '{"entries": [{"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "held-3-page"}, "data": {"version": "next"}}}]}'
---
apiVersion: v1
kind: ConfigMap
metadata: {name: held-4, namespace: default, labels: {role: held}}
data:
  set: '{"entries": [{"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "held-4-page"}, "data": {"version": "first"}}}]}'
  next: '{"entries": [{"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "held-4-page"}, "data": {"version": "next"}}}]}'
---
apiVersion: v1
kind: ConfigMap
metadata: {name: stepped-1, namespace: default, labels: {role: stepped}}
data:
  set: '{"entries": [{"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "stepped-1-page"}, "data": {"version": "first"}}}]}'
  next: '{"entries": [{"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "stepped-1-page"}, "data": {"version": "next"}}}]}'
---
apiVersion: v1
kind: ConfigMap
metadata: {name: stepped-2, namespace: default, labels: {role: stepped}}
data:
  set: '{"entries": [{"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "stepped-2-page"}, "data": {"version": "first"}}}]}'
  next: '{"entries": [{"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "stepped-2-page"}, "data": {"version": "next"}}}]}'
---
apiVersion: v1
kind: ConfigMap
metadata: {name: stepped-3, namespace: default, labels: {role: stepped}}
data:
  set: '{"entries": [{"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "stepped-3-page"}, "data": {"version": "first"}}}]}'
  next: '{"entries": [{"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "stepped-3-page"}, "data": {"version": "next"}}}]}'
---
apiVersion: v1
kind: ConfigMap
metadata: {name: stepped-4, namespace: default, labels: {role: stepped}}
data:
  set: '{"entries": [{"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "stepped-4-page"}, "data": {"version": "first"}}}]}'
  next: '{"entries": [{"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "stepped-4-page"}, "data": {"version": "next"}}}]}'
