topic: Garbage collection and deletion of namespaces
controllers: true
let:
  cms: /api/v1/namespaces/{ns}/configmaps
  secrets: /api/v1/namespaces/{ns}/secrets
  cm: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {k: v}}
  owner: {apiVersion: v1, kind: ConfigMap, name: a, uid: "{x.metadata.uid}"}
cases:
- name: A background deletion removes dependents after their owner
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {POST: "{secrets}", body: {metadata: {name: b, ownerReferences: ["{owner}"]}}}
  - {DELETE: "{cms}/a?propagationPolicy=Background"}
  - {GET: "{cms}/a"}
  - {GET: "{secrets}/b", until: gone}
- name: Dependents of dependents are deleted too
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {POST: "{secrets}", body: {metadata: {name: b, ownerReferences: ["{owner}"]}}, as: b}
  - {POST: "{secrets}", body: {metadata: {name: c, ownerReferences: [{apiVersion: v1, kind: Secret, name: b, uid: "{b.metadata.uid}"}]}}}
  - {DELETE: "{cms}/a"}
  - {GET: "{secrets}/c", until: gone}
  - {GET: "{secrets}/b", until: gone}
- name: A foreground deletion removes the owner last
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {POST: "{secrets}", body: {metadata: {name: b, finalizers: [example.com/f], ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: a, uid: "{x.metadata.uid}", blockOwnerDeletion: true}]}}}
  # Once the collector has processed this object, it has also processed the other one.
  - {POST: "{secrets}", body: {metadata: {name: later, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: none, uid: 00000000-0000-0000-0000-000000000009}]}}, show: [/kind]}
  - {GET: "{secrets}/later", until: gone}
  - {DELETE: "{cms}/a?propagationPolicy=Foreground", show: [/metadata/finalizers]}
  - {GET: "{secrets}/b", until: {metadata: {deletionGracePeriodSeconds: 0}}, show: [/metadata/finalizers, /metadata/deletionGracePeriodSeconds]}
  - {GET: "{cms}/a", show: [/metadata/finalizers, /metadata/deletionGracePeriodSeconds]}
  - {MERGE: "{secrets}/b", body: {metadata: {finalizers: null}}, show: [/kind]}
  - {GET: "{cms}/a", until: gone}
  - {GET: "{secrets}/b"}
- name: A deletion does not wait for a non-blocking dependent
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {POST: "{secrets}", body: {metadata: {name: b, finalizers: [example.com/f], ownerReferences: ["{owner}"]}}}
  - {DELETE: "{cms}/a?propagationPolicy=Foreground", show: [/metadata/finalizers]}
  - {GET: "{cms}/a", until: gone}
  - {GET: "{secrets}/b", until: {metadata: {deletionGracePeriodSeconds: 0}}, show: [/metadata/finalizers]}
- name: A foreground deletion removes an owner without dependents
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {DELETE: "{cms}/a?propagationPolicy=Foreground", show: [/metadata/finalizers]}
  - {GET: "{cms}/a", until: gone}
- name: Orphaned dependents lose their owner
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {POST: "{secrets}", body: {metadata: {name: b, ownerReferences: ["{owner}"]}}}
  - {DELETE: "{cms}/a?propagationPolicy=Orphan", show: [/metadata/finalizers]}
  - {GET: "{cms}/a", until: gone}
  - {GET: "{secrets}/b", until: {metadata: {ownerReferences: null}}, show: [/metadata/name, /metadata/ownerReferences]}
- name: A Job and a ReplicationController orphan their dependents by default
  steps:
  - {POST: "/apis/batch/v1/namespaces/{ns}/jobs", body: {metadata: {name: a}, spec: {suspend: true, template: {spec: {restartPolicy: Never, containers: [{name: main, image: nginx}]}}}}, show: [/kind]}
  - {DELETE: "/apis/batch/v1/namespaces/{ns}/jobs/a", show: [/metadata/finalizers]}
  - {GET: "/apis/batch/v1/namespaces/{ns}/jobs/a", until: gone}
  - {POST: "/api/v1/namespaces/{ns}/replicationcontrollers", body: {metadata: {name: a}, spec: {replicas: 0, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: nginx}]}}}}, show: [/kind]}
  - {DELETE: "/api/v1/namespaces/{ns}/replicationcontrollers/a", show: [/metadata/finalizers]}
  - {GET: "/api/v1/namespaces/{ns}/replicationcontrollers/a", until: gone}
- name: A dependent with two owners stays while one of them exists
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {POST: "{cms}", body: "{cm}", with: {metadata: {name: other}}, as: z}
  - {POST: "{secrets}", body: {metadata: {name: b, ownerReferences: ["{owner}", {apiVersion: v1, kind: ConfigMap, name: other, uid: "{z.metadata.uid}"}]}}}
  - {DELETE: "{cms}/a"}
  - {GET: "{secrets}/b", until: {metadata: {ownerReferences: [{name: other}]}}, show: [/metadata/name]}
  - {DELETE: "{cms}/other"}
  - {GET: "{secrets}/b", until: gone}
- name: A missing owner is removed from a dependent that has another owner
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {POST: "{secrets}", body: {metadata: {name: b, ownerReferences: ["{owner}", {apiVersion: v1, kind: ConfigMap, name: other, uid: 00000000-0000-0000-0000-000000000001}]}}, as: b, show: [/kind]}
  - {WATCH: "{secrets}?watch=true&resourceVersion={b.metadata.resourceVersion}", take: 1}
- name: A dependent whose owner never existed is deleted
  steps:
  - {POST: "{secrets}", body: {metadata: {name: b, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: none, uid: 00000000-0000-0000-0000-000000000001}]}}, show: [/kind]}
  - {GET: "{secrets}/b", until: gone}
- name: A dependent is deleted if its owner's name matches but the uid does not
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {POST: "{secrets}", body: {metadata: {name: b, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: a, uid: 00000000-0000-0000-0000-000000000002}]}}, show: [/kind]}
  - {GET: "{secrets}/b", until: gone}
  - {GET: "{cms}/a", show: [/kind]}
- name: A dependent whose owner is gone is deleted once its finalizer is removed
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {POST: "{secrets}", body: {metadata: {name: b, finalizers: [example.com/f], ownerReferences: ["{owner}"]}}}
  - {DELETE: "{cms}/a"}
  - {GET: "{secrets}/b", until: {metadata: {deletionGracePeriodSeconds: 0}}, show: [/metadata/finalizers]}
  - {MERGE: "{secrets}/b", body: {metadata: {finalizers: []}}, show: [/kind]}
  - {GET: "{secrets}/b", until: gone}
- name: A namespaced dependent is deleted with its cluster-scoped owner
  steps:
  - {POST: "/apis/rbac.authorization.k8s.io/v1/clusterroles", body: {metadata: {name: "{id}"}}, as: r}
  - {POST: "{secrets}", body: {metadata: {name: b, ownerReferences: [{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, name: "{id}", uid: "{r.metadata.uid}"}]}}}
  - {DELETE: "/apis/rbac.authorization.k8s.io/v1/clusterroles/{id}"}
  - {GET: "{secrets}/b", until: gone}
- name: A namespace is deleted with all its objects
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {POST: "{secrets}", body: {metadata: {name: b}}}
  - {DELETE: "/api/v1/namespaces/{ns}", show: [/kind, /status/phase, /spec, /metadata/deletionGracePeriodSeconds]}
  - {GET: "/api/v1/namespaces/{ns}", until: gone}
  - {GET: "{cms}/a"}
  - {GET: "{secrets}"}
- name: A namespace deletion waits for objects with finalizers
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {finalizers: [example.com/f]}}}
  - {DELETE: "/api/v1/namespaces/{ns}", show: [/status/phase]}
  - {GET: "{cms}/a", until: {metadata: {deletionGracePeriodSeconds: 0}}, show: [/metadata/name]}
  - {GET: "/api/v1/namespaces/{ns}", show: [/status/phase, /spec/finalizers]}
  - {MERGE: "{cms}/a", body: {metadata: {finalizers: null}}, show: [/kind]}
  - {GET: "/api/v1/namespaces/{ns}", until: gone}
- name: A namespace reports why its deletion is waiting
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {finalizers: [example.com/f]}}}
  - {DELETE: "/api/v1/namespaces/{ns}", show: [/status/phase]}
  - {GET: "/api/v1/namespaces/{ns}", until: {status: {conditions: [{type: NamespaceFinalizersRemaining, status: "True"}]}}, show: [/status]}
- name: A namespace that is being deleted accepts no new objects
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {finalizers: [example.com/f]}}}
  - {DELETE: "/api/v1/namespaces/{ns}", show: [/status/phase]}
  - {POST: "{cms}", body: "{cm}", with: {metadata: {name: b}}}
  - {POST: "/apis/apps/v1/namespaces/{ns}/deployments", body: {metadata: {name: a}, spec: {selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: nginx}]}}}}}
  - {APPLY: "{cms}/c?fieldManager=m", body: "{cm}", with: {metadata: {name: c}}}
- name: A namespace deletion waits for the namespace's own finalizer
  steps:
  - {POST: /api/v1/namespaces, body: {metadata: {name: "{id}x", finalizers: [example.com/f]}}, show: [/metadata/finalizers, /spec]}
  - {DELETE: "/api/v1/namespaces/{id}x", show: [/status/phase]}
  - {GET: "/api/v1/namespaces/{id}x", until: {spec: {finalizers: null}}, show: [/metadata/finalizers, /status/phase]}
  - {MERGE: "/api/v1/namespaces/{id}x", body: {metadata: {finalizers: null}}, show: [/kind]}
  - {GET: "/api/v1/namespaces/{id}x", until: gone}
- name: A second deletion of a namespace changes nothing
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {finalizers: [example.com/f]}}}
  - {DELETE: "/api/v1/namespaces/{ns}", show: [/status/phase]}
  - {DELETE: "/api/v1/namespaces/{ns}", show: [/status/phase, /reason, /message]}
