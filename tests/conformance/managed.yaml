topic: Managed fields of plain writes
let:
  cms: /api/v1/namespaces/{ns}/configmaps
  deps: /apis/apps/v1/namespaces/{ns}/deployments
  cm: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {a: b}}, data: {k: v, l: w}}
  dep: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {replicas: 1, selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: "nginx:1"}]}}}}
cases:
- name: The manager of a write defaults to the client's program name
  steps:
  - {POST: "{cms}", body: "{cm}", agent: kubectl/v1.30 (linux)}
  - {MERGE: "{cms}/a", body: {data: {k: z}}, agent: Mozilla}
- name: A client can name the manager of a write
  steps:
  - {POST: "{cms}?fieldManager=me", body: "{cm}"}
- name: A replacement takes ownership of the fields that it changes
  steps:
  - {POST: "{cms}?fieldManager=one", body: "{cm}"}
  - {PUT: "{cms}/a?fieldManager=two", body: "{cm}", with: {data: {k: z, m: new}}}
- name: A replacement that removes fields removes them from all managers
  steps:
  - {POST: "{cms}?fieldManager=one", body: "{cm}"}
  - {PUT: "{cms}/a?fieldManager=two", body: {metadata: {name: a}, data: {k: v}}}
- name: A manager that loses all keys of a map still owns the map
  steps:
  - {POST: "{cms}?fieldManager=one", body: "{cm}"}
  - {PUT: "{cms}/a?fieldManager=two", body: {metadata: {name: a}, data: {q: r}}}
- name: A write to the status gets a separate entry
  steps:
  - {POST: "{deps}?fieldManager=one", body: "{dep}"}
  - {MERGE: "{deps}/a/status?fieldManager=one", body: {status: {replicas: 2}}}
- name: The creator of an object takes ownership of fields that the body assigns to another manager
  steps:
  - {POST: "{cms}?fieldManager=one", body: "{cm}", with: {metadata: {managedFields: [{manager: other, operation: Update, apiVersion: v1, time: "2020-01-01T00:00:00Z", fieldsType: FieldsV1, fieldsV1: {"f:data": {"f:k": {}}}}]}}}
- name: A replacement with an empty managedFields list resets the managed fields
  steps:
  - {POST: "{cms}?fieldManager=one", body: "{cm}", as: x}
  - {PUT: "{cms}/a?fieldManager=two", body: "{x}", with: {metadata: {managedFields: []}, data: {k: z}}}
  - {MERGE: "{cms}/a?fieldManager=three", body: {data: {k: q}}}
- name: Replacing without managed fields keeps them
  steps:
  - {POST: "{cms}?fieldManager=one", body: "{cm}", as: x}
  - {PUT: "{cms}/a?fieldManager=two", body: "{x}", with: {metadata: {managedFields: null}}}
- name: Finalizers and owner references are owned item by item
  steps:
  - {POST: "{cms}?fieldManager=one", body: "{cm}", with: {metadata: {annotations: {x: z}, finalizers: [example.com/a], ownerReferences: [{apiVersion: example.com/v1, kind: Thing, name: x, uid: 00000000-0000-0000-0000-000000000001}]}}}
  - {JSON: "{cms}/a?fieldManager=two", body: [{op: add, path: /metadata/finalizers/-, value: example.com/b}]}
- name: The creator of an object owns its defaults
  steps:
  - {POST: "{deps}?fieldManager=one", body: "{dep}"}
- name: Update entries are merged so that at most ten remain
  steps:
  - {POST: "{cms}?fieldManager=m0", body: "{cm}"}
  - {MERGE: "{cms}/a?fieldManager=m1", body: {data: {k1: x}}}
  - {MERGE: "{cms}/a?fieldManager=m2", body: {data: {k2: x}}}
  - {MERGE: "{cms}/a?fieldManager=m3", body: {data: {k3: x}}}
  - {MERGE: "{cms}/a?fieldManager=m4", body: {data: {k4: x}}}
  - {MERGE: "{cms}/a?fieldManager=m5", body: {data: {k5: x}}}
  - {MERGE: "{cms}/a?fieldManager=m6", body: {data: {k6: x}}}
  - {MERGE: "{cms}/a?fieldManager=m7", body: {data: {k7: x}}}
  - {MERGE: "{cms}/a?fieldManager=m8", body: {data: {k8: x}}}
  - {MERGE: "{cms}/a?fieldManager=m9", body: {data: {k9: x}}}
  - {MERGE: "{cms}/a?fieldManager=m10", body: {data: {k10: x}}, show: [/metadata/managedFields/9/operation, /metadata/managedFields/10, /data]}
  # The timestamp of each write determines which entries are merged.
  - {MERGE: "{cms}/a?fieldManager=m11", body: {data: {k11: x}}, show: [/metadata/managedFields/9/operation, /metadata/managedFields/10, /data]}
