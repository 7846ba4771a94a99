topic: Rules of metadata
let:
  cms: /api/v1/namespaces/{ns}/configmaps
  cm: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}}
cases:
- name: A label whose key is not a qualified name is refused
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {labels: {"a b": c}}}}
  - {POST: "{cms}", body: "{cm}", with: {metadata: {labels: {"/x": c}}}}
  - {POST: "{cms}", body: "{cm}", with: {metadata: {labels: {"Example.com/x": c}}}}
  - {POST: "{cms}", body: "{cm}", with: {metadata: {labels: {"a/b/c": c}}}}
- name: A label whose value is too long or malformed is refused
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {labels: {a: "0123456789012345678901234567890123456789012345678901234567890123"}}}}
  - {POST: "{cms}", body: "{cm}", with: {metadata: {labels: {a: "-x"}}}}
- name: A label whose key is too long is refused
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {labels: {"a123456789012345678901234567890123456789012345678901234567890123": ""}}}}
- name: A label with a malformed key and value is refused with both causes
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {labels: {"a b": "c d"}}}}
- name: An annotation whose key is not a qualified name is refused
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {annotations: {"a b": c}}}}
- name: An annotation key may have capitals in its prefix
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {annotations: {"Example.com/x": "any text, even long"}}}}
- name: A finalizer without a slash is refused
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {finalizers: [mine]}}}
- name: A finalizer that is not a qualified name is refused
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {finalizers: ["example.com/a b", ""]}}}
- name: Finalizers that contradict each other are refused
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {finalizers: [orphan, foregroundDeletion]}}}
- name: An owner reference needs all its fields
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {ownerReferences: [{}]}}}
  - {POST: "{cms}", body: "{cm}", with: {metadata: {ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: x}]}}}
- name: Only one owner may be the controller
  left_out: both servers refuse the request, but list the fields of owners in a different order
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: x, uid: 00000000-0000-0000-0000-000000000001, controller: true}, {apiVersion: v1, kind: ConfigMap, name: z, uid: 00000000-0000-0000-0000-000000000002, controller: true}]}}}
- name: An Event cannot be an owner
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {ownerReferences: [{apiVersion: v1, kind: Event, name: x, uid: 00000000-0000-0000-0000-000000000001}]}}}
- name: A duplicate owner is dropped with a warning
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {ownerReferences: [{apiVersion: example.com/v1, kind: Thing, name: x, uid: 00000000-0000-0000-0000-000000000001}, {apiVersion: example.com/v1, kind: Thing, name: x, uid: 00000000-0000-0000-0000-000000000001}]}}}
- name: A name that contains a slash or consists of dots is refused
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {name: a/b}}}
  - {POST: "{cms}", body: "{cm}", with: {metadata: {name: ".."}}}
- name: A name that is too long is refused
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {name: "a123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789"}}}
- name: Namespaces, Services and Roles have their own naming rules
  steps:
  - {POST: /api/v1/namespaces, body: {metadata: {name: a.b}}}
  - POST: /api/v1/namespaces/{ns}/services
    body: {metadata: {name: 1a}, spec: {clusterIP: None, ports: [{port: 80}]}}
  - POST: /apis/rbac.authorization.k8s.io/v1/namespaces/{ns}/roles
    body: {metadata: {name: "a:b C"}}
  - POST: /apis/rbac.authorization.k8s.io/v1/namespaces/{ns}/roles
    body: {metadata: {name: "a%b"}}
- name: Labels and annotations are replaced as a whole
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {labels: {a: b}, annotations: {c: d}}}}
  - {PUT: "{cms}/a", body: "{cm}", with: {metadata: {labels: {e: f}}}}
- name: A replacement can set generateName, but not selfLink or the deletion fields
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {PUT: "{cms}/a", body: "{x}", with: {metadata: {creationTimestamp: "2020-01-01T00:00:00Z", generateName: x-, selfLink: /y}}}
  - {PUT: "{cms}/a", body: "{x}", with: {metadata: {resourceVersion: null, creationTimestamp: null, deletionTimestamp: "2020-01-01T00:00:00Z", deletionGracePeriodSeconds: 3}}}
- name: Finalizers are added and removed by replacement
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {finalizers: [example.com/a]}}}
  - {PUT: "{cms}/a", body: "{cm}", with: {metadata: {finalizers: [example.com/b, example.com/a]}}}
  - {PUT: "{cms}/a", body: "{cm}"}
- name: Owner references may be added and removed
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {POST: "{cms}", body: "{cm}", with: {metadata: {name: b, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: a, uid: "{x.metadata.uid}", blockOwnerDeletion: true, controller: true}]}}, as: y}
  - {PUT: "{cms}/b", body: "{y}", with: {metadata: {ownerReferences: null}}}
