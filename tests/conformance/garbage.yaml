topic: Garbage collection and deletion of namespaces
controllers: true
let:
  cms: /api/v1/namespaces/{ns}/configmaps
  secrets: /api/v1/namespaces/{ns}/secrets
  cm: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {k: v}}
  owner: {apiVersion: v1, kind: ConfigMap, name: a, uid: "{x.metadata.uid}"}
cases:
- name: Dependents go after their owner in the background
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {POST: "{secrets}", body: {metadata: {name: b, ownerReferences: ["{owner}"]}}}
  - {DELETE: "{cms}/a?propagationPolicy=Background"}
  - {GET: "{cms}/a"}
  - {GET: "{secrets}/b", until: gone}
- name: Dependents of dependents go too
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {POST: "{secrets}", body: {metadata: {name: b, ownerReferences: ["{owner}"]}}, as: b}
  - {POST: "{secrets}", body: {metadata: {name: c, ownerReferences: [{apiVersion: v1, kind: Secret, name: b, uid: "{b.metadata.uid}"}]}}}
  - {DELETE: "{cms}/a"}
  - {GET: "{secrets}/c", until: gone}
  - {GET: "{secrets}/b", until: gone}
- name: An owner that is deleted in the foreground goes last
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
- name: A dependent that does not block is not waited for
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {POST: "{secrets}", body: {metadata: {name: b, finalizers: [example.com/f], ownerReferences: ["{owner}"]}}}
  - {DELETE: "{cms}/a?propagationPolicy=Foreground", show: [/metadata/finalizers]}
  - {GET: "{cms}/a", until: gone}
  - {GET: "{secrets}/b", until: {metadata: {deletionGracePeriodSeconds: 0}}, show: [/metadata/finalizers]}
- name: An owner without dependents goes in the foreground too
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
- name: A dependent with two owners stays as long as one is there
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {POST: "{cms}", body: "{cm}", with: {metadata: {name: other}}, as: z}
  - {POST: "{secrets}", body: {metadata: {name: b, ownerReferences: ["{owner}", {apiVersion: v1, kind: ConfigMap, name: other, uid: "{z.metadata.uid}"}]}}}
  - {DELETE: "{cms}/a"}
  - {GET: "{secrets}/b", until: {metadata: {ownerReferences: [{name: other}]}}, show: [/metadata/name]}
  - {DELETE: "{cms}/other"}
  - {GET: "{secrets}/b", until: gone}
- name: A lost owner is taken from a dependent that keeps another
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {POST: "{secrets}", body: {metadata: {name: b, ownerReferences: ["{owner}", {apiVersion: v1, kind: ConfigMap, name: other, uid: 00000000-0000-0000-0000-000000000001}]}}, show: [/kind]}
  - {GET: "{cms}/a", show: [/kind]}
- name: A dependent whose owner never existed goes
  steps:
  - {POST: "{secrets}", body: {metadata: {name: b, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: none, uid: 00000000-0000-0000-0000-000000000001}]}}, show: [/kind]}
  - {GET: "{secrets}/b", until: gone}
- name: A dependent of a namesake of its owner goes
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {POST: "{secrets}", body: {metadata: {name: b, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: a, uid: 00000000-0000-0000-0000-000000000002}]}}, show: [/kind]}
  - {GET: "{secrets}/b", until: gone}
  - {GET: "{cms}/a", show: [/kind]}
- name: A dependent whose owner is gone goes when its finalizer does
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {POST: "{secrets}", body: {metadata: {name: b, finalizers: [example.com/f], ownerReferences: ["{owner}"]}}}
  - {DELETE: "{cms}/a"}
  - {GET: "{secrets}/b", until: {metadata: {deletionGracePeriodSeconds: 0}}, show: [/metadata/finalizers]}
  - {MERGE: "{secrets}/b", body: {metadata: {finalizers: []}}, show: [/kind]}
  - {GET: "{secrets}/b", until: gone}
- name: A dependent in the namespace of a cluster-wide owner goes
  steps:
  - {POST: "/apis/rbac.authorization.k8s.io/v1/clusterroles", body: {metadata: {name: "{id}"}}, as: r}
  - {POST: "{secrets}", body: {metadata: {name: b, ownerReferences: [{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, name: "{id}", uid: "{r.metadata.uid}"}]}}}
  - {DELETE: "/apis/rbac.authorization.k8s.io/v1/clusterroles/{id}"}
  - {GET: "{secrets}/b", until: gone}
- name: A namespace goes with all that is in it
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {POST: "{secrets}", body: {metadata: {name: b}}}
  - {DELETE: "/api/v1/namespaces/{ns}", show: [/kind, /status/phase, /spec, /metadata/deletionGracePeriodSeconds]}
  - {GET: "/api/v1/namespaces/{ns}", until: gone}
  - {GET: "{cms}/a"}
  - {GET: "{secrets}"}
- name: A namespace waits for what a finalizer holds
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {finalizers: [example.com/f]}}}
  - {DELETE: "/api/v1/namespaces/{ns}", show: [/status/phase]}
  - {GET: "{cms}/a", until: {metadata: {deletionGracePeriodSeconds: 0}}, show: [/metadata/name]}
  - {GET: "/api/v1/namespaces/{ns}", show: [/status/phase, /spec/finalizers]}
  - {MERGE: "{cms}/a", body: {metadata: {finalizers: null}}, show: [/kind]}
  - {GET: "/api/v1/namespaces/{ns}", until: gone}
- name: A namespace that waits says why
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {finalizers: [example.com/f]}}}
  - {DELETE: "/api/v1/namespaces/{ns}", show: [/status/phase]}
  - {GET: "/api/v1/namespaces/{ns}", until: {status: {conditions: [{type: NamespaceFinalizersRemaining, status: "True"}]}}, show: [/status]}
- name: A namespace that is being deleted takes nothing new
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {finalizers: [example.com/f]}}}
  - {DELETE: "/api/v1/namespaces/{ns}", show: [/status/phase]}
  - {POST: "{cms}", body: "{cm}", with: {metadata: {name: b}}}
  - {POST: "/apis/apps/v1/namespaces/{ns}/deployments", body: {metadata: {name: a}, spec: {selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: nginx}]}}}}}
  - {APPLY: "{cms}/c?fieldManager=m", body: "{cm}", with: {metadata: {name: c}}}
- name: A namespace with a finalizer of its own waits for it
  steps:
  - {POST: /api/v1/namespaces, body: {metadata: {name: "{id}x", finalizers: [example.com/f]}}, show: [/metadata/finalizers, /spec]}
  - {DELETE: "/api/v1/namespaces/{id}x", show: [/status/phase]}
  - {GET: "/api/v1/namespaces/{id}x", until: {spec: {finalizers: null}}, show: [/metadata/finalizers, /status/phase]}
  - {MERGE: "/api/v1/namespaces/{id}x", body: {metadata: {finalizers: null}}, show: [/kind]}
  - {GET: "/api/v1/namespaces/{id}x", until: gone}
- name: A namespace that is deleted twice stays the same
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {finalizers: [example.com/f]}}}
  - {DELETE: "/api/v1/namespaces/{ns}", show: [/status/phase]}
  - {DELETE: "/api/v1/namespaces/{ns}", show: [/status/phase, /reason, /message]}
