topic: Merge patches and JSON patches
let:
  cms: /api/v1/namespaces/{ns}/configmaps
  cm: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {a: b}}, data: {k: v, l: w}}
  deps: /apis/apps/v1/namespaces/{ns}/deployments
  dep: {metadata: {name: a}, spec: {replicas: 1, selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: "nginx:1"}]}}}}
cases:
- name: A merge patch sets, adds and removes fields
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {MERGE: "{cms}/a", body: {data: {k: z, l: null, m: new}, metadata: {labels: {a: null, c: d}}}}
- name: A merge patch removes a whole map
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {MERGE: "{cms}/a", body: {data: null}}
- name: A merge patch that changes nothing writes nothing
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {MERGE: "{cms}/a", body: {data: {k: v}}}
  - {MERGE: "{cms}/a", body: {}}
- name: A merge patch replaces lists
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {MERGE: "{deps}/a", body: {spec: {template: {spec: {containers: [{name: other, image: "busybox:1"}]}}}}}
- name: A merge patch of a missing object is refused
  steps: [{MERGE: "{cms}/a", body: {}}]
- name: A merge patch that is a list is refused
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {MERGE: "{cms}/a", raw: "[]"}
- name: A merge patch with invalid JSON is refused
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {MERGE: "{cms}/a", raw: "{nonsense"}
- name: An empty merge patch body is refused
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {MERGE: "{cms}/a", raw: "", type: application/merge-patch+json}
- name: A merge patch with a value of the wrong type is refused
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {MERGE: "{cms}/a", body: {data: text}}
- name: A merge patch with a stale resource version is a conflict
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {MERGE: "{cms}/a", body: {data: {k: z}}}
  - {MERGE: "{cms}/a", body: {metadata: {resourceVersion: "{x.metadata.resourceVersion}"}, data: {k: q}}}
- name: A merge patch with the current resource version is accepted
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {MERGE: "{cms}/a", body: {metadata: {resourceVersion: "{x.metadata.resourceVersion}"}, data: {k: q}}}
- name: A merge patch with a different uid is refused as Invalid
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {MERGE: "{cms}/a", body: {metadata: {uid: 00000000-0000-0000-0000-000000000001}}}
- name: A merge patch cannot change the name, namespace or API version
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {MERGE: "{cms}/a", body: {metadata: {name: b}}}
  - {MERGE: "{cms}/a", body: {metadata: {namespace: elsewhere}}}
  - {MERGE: "{cms}/a", body: {apiVersion: v2}}
- name: A merge patch cannot change the kind
  steps:
  - {POST: "{cms}", body: {metadata: {name: a}}}
  - {MERGE: "{cms}/a", body: {kind: Secret}}
- name: A merge patch cannot remove the name
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {MERGE: "{cms}/a", body: {metadata: {name: null}}}
- name: A merge patch of an invalid value is refused
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {MERGE: "{deps}/a", body: {spec: {replicas: -1}}}
  - {MERGE: "{deps}/a", body: {spec: {selector: {matchLabels: {app: other}}}}}
- name: A merge patch in YAML is refused
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {PATCH: "{cms}/a", type: application/yaml, raw: "data: {k: z}"}
  - {MERGE: "{cms}/a", raw: "data: {k: z}", show: [/code, /reason]}
- name: A patch with the content type application/json is refused
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {PATCH: "{cms}/a", type: application/json, body: {data: {k: z}}}
- name: A JSON patch adds, replaces and removes fields
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {JSON: "{cms}/a", body: [{op: add, path: /data/m, value: new}, {op: replace, path: /data/k, value: z}, {op: remove, path: /data/l}]}
- name: A JSON patch copies and moves fields
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {JSON: "{cms}/a", body: [{op: copy, from: /data/k, path: /data/m}, {op: move, from: /data/l, path: /data/z}]}
- name: A JSON patch whose test passes is accepted
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {JSON: "{cms}/a", body: [{op: test, path: /data/k, value: v}, {op: replace, path: /data/k, value: z}]}
- name: A JSON patch whose test fails is refused
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {JSON: "{cms}/a", body: [{op: test, path: /data/k, value: x}, {op: replace, path: /data/k, value: z}]}
- name: A JSON patch that removes a missing field is refused
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {JSON: "{cms}/a", body: [{op: remove, path: /data/none}]}
- name: A JSON patch that replaces a missing field adds it
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {JSON: "{cms}/a", body: [{op: replace, path: /data/none, value: x}]}
- name: A JSON patch below a missing parent is refused
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {JSON: "{cms}/a", body: [{op: add, path: /metadata/annotations/x, value: x}]}
- name: A JSON patch adds to the end and into the middle of a list
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {finalizers: [example.com/a]}}}
  - {JSON: "{cms}/a", body: [{op: add, path: /metadata/finalizers/-, value: example.com/c}, {op: add, path: /metadata/finalizers/1, value: example.com/b}]}
  - {JSON: "{cms}/a", body: [{op: remove, path: /metadata/finalizers/0}]}
  - {JSON: "{cms}/a", body: [{op: remove, path: /metadata/finalizers/7}]}
- name: A JSON patch path escapes a slash in a key as ~1
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {annotations: {example.com/x: z}}}}
  - {JSON: "{cms}/a", body: [{op: replace, path: /metadata/annotations/example.com~1x, value: other}]}
- name: A JSON patch that is not a list is refused
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {JSON: "{cms}/a", body: {op: remove, path: /data}}
- name: A JSON patch with an unknown operation is refused
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {JSON: "{cms}/a", body: [{op: invent, path: /data/k}]}
- name: A JSON patch add operation needs a path, but not a value
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {JSON: "{cms}/a", body: [{op: add, value: x}]}
  - {JSON: "{cms}/a", body: [{op: add, path: /data/x}]}
- name: A JSON patch with invalid JSON is refused
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {JSON: "{cms}/a", raw: "[nonsense"}
- name: An empty JSON patch changes nothing
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {JSON: "{cms}/a", body: []}
- name: A JSON patch of a missing object is refused
  steps: [{JSON: "{cms}/a", body: []}]
- name: A JSON patch that sets a value of the wrong type is refused
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {JSON: "{cms}/a", body: [{op: replace, path: /data, value: [1]}]}
- name: A JSON patch with a stale resource version is a conflict
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {MERGE: "{cms}/a", body: {data: {k: z}}}
  - {JSON: "{cms}/a", body: [{op: replace, path: /metadata/resourceVersion, value: "{x.metadata.resourceVersion}"}, {op: replace, path: /data/k, value: q}]}
- name: A patch records which fields its manager owns
  steps:
  - {POST: "{cms}?fieldManager=first", body: "{cm}"}
  - {MERGE: "{cms}/a?fieldManager=second", body: {data: {k: z}}}
  - {JSON: "{cms}/a?fieldManager=third", body: [{op: add, path: /data/m, value: new}]}
  - {MERGE: "{cms}/a?fieldManager=second", body: {data: {l: null}}}
- name: A quantity is converted to its canonical form
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {MERGE: "{deps}/a", body: {spec: {template: {spec: {containers: [{name: main, image: "nginx:1", resources: {limits: {cpu: 2, memory: "2048Mi"}, requests: {cpu: "1000m", memory: 0.5Gi}}}]}}}}}
