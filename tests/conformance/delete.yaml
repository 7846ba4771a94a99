topic: Deletion, preconditions, finalizers and dry runs
let:
  cms: /api/v1/namespaces/{ns}/configmaps
  secrets: /api/v1/namespaces/{ns}/secrets
  deps: /apis/apps/v1/namespaces/{ns}/deployments
  pods: /api/v1/namespaces/{ns}/pods
  cm: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {k: v}}
  held: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, finalizers: [example.com/f]}, data: {k: v}}
  dep: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {replicas: 1, selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: "nginx:1"}]}}}}
  pod: {apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {tolerations: [{operator: Exists}], containers: [{name: main, image: "nginx:1"}]}}
cases:
- name: A deletion with a matching uid and resource version succeeds
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {DELETE: "{cms}/a", body: {apiVersion: v1, kind: DeleteOptions, preconditions: {uid: "{x.metadata.uid}", resourceVersion: "{x.metadata.resourceVersion}"}}}
- name: A deletion with a different uid is a conflict
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {DELETE: "{cms}/a", body: {preconditions: {uid: 00000000-0000-0000-0000-000000000001}}}
- name: A deletion with a stale resource version is a conflict
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {MERGE: "{cms}/a", body: {data: {k: w}}}
  - {DELETE: "{cms}/a", body: {preconditions: {resourceVersion: "{x.metadata.resourceVersion}"}}}
- name: A deletion with a dry run deletes nothing
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {DELETE: "{cms}/a?dryRun=All"}
  - {DELETE: "{cms}/a", body: {dryRun: [All]}}
  - {GET: "{cms}/a"}
- name: A creation with a dry run creates nothing
  steps:
  - {POST: "{cms}?dryRun=All", body: "{cm}"}
  - {GET: "{cms}/a"}
- name: A creation with a dry run is validated like any other
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {POST: "{cms}?dryRun=All", body: "{cm}"}
  - {POST: "{cms}?dryRun=All", body: "{cm}", with: {metadata: {name: B_}}}
  - {POST: "/api/v1/namespaces/nowhere/configmaps?dryRun=All", body: "{cm}"}
- name: A replacement and patches with a dry run change nothing
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {PUT: "{cms}/a?dryRun=All", body: "{cm}", with: {data: {k: w}}}
  - {MERGE: "{cms}/a?dryRun=All", body: {data: {k: w}}}
  - {JSON: "{cms}/a?dryRun=All", body: [{op: remove, path: /data/k}]}
  - {STRATEGIC: "{cms}/a?dryRun=All", body: {data: {k: w}}}
  - {GET: "{cms}/a"}
- name: An apply with a dry run changes nothing
  steps:
  - {APPLY: "{cms}/a?fieldManager=m&dryRun=All", body: "{cm}"}
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
  - {APPLY: "{cms}/a?fieldManager=m&dryRun=All", body: "{cm}", with: {data: {k: w}}}
  - {GET: "{cms}/a"}
- name: An unknown dryRun value is refused
  steps:
  - {POST: "{cms}?dryRun=Some", body: "{cm}"}
  - {PUT: "{cms}/a?dryRun=Some", body: "{cm}"}
  - {MERGE: "{cms}/a?dryRun=Some", body: {}}
  - {DELETE: "{cms}/a?dryRun=Some"}
  - {DELETE: "{cms}/a", body: {dryRun: [Some]}}
- name: A dry run with generateName generates a name
  steps: [{POST: "{cms}?dryRun=All", body: {metadata: {generateName: my-}}}]
- name: A deletion of a collection with a dry run deletes nothing
  steps:
  - {POST: "{secrets}", body: {metadata: {name: a}}}
  - {DELETE: "{secrets}?dryRun=All"}
  - {GET: "{secrets}"}
- name: An object stays until its finalizer is removed
  steps:
  - {POST: "{cms}", body: "{held}"}
  - {DELETE: "{cms}/a"}
  - {GET: "{cms}/a"}
  - {MERGE: "{cms}/a", body: {metadata: {finalizers: null}}}
  - {GET: "{cms}/a"}
- name: A second deletion of an object with a finalizer changes nothing
  steps:
  - {POST: "{cms}", body: "{held}"}
  - {DELETE: "{cms}/a"}
  - {DELETE: "{cms}/a"}
- name: An object that is being deleted accepts no new finalizer
  steps:
  - {POST: "{cms}", body: "{held}"}
  - {DELETE: "{cms}/a"}
  - {MERGE: "{cms}/a", body: {metadata: {finalizers: [example.com/f, example.com/g]}}}
- name: An object that is being deleted accepts other changes
  steps:
  - {POST: "{cms}", body: "{held}"}
  - {DELETE: "{cms}/a"}
  - {MERGE: "{cms}/a", body: {data: {k: w}, metadata: {labels: {a: b}}}}
- name: Removing one of two finalizers does not complete a deletion
  steps:
  - {POST: "{cms}", body: "{held}", with: {metadata: {finalizers: [example.com/f, example.com/g]}}}
  - {DELETE: "{cms}/a"}
  - {JSON: "{cms}/a", body: [{op: remove, path: /metadata/finalizers/0}]}
  - {JSON: "{cms}/a", body: [{op: remove, path: /metadata/finalizers/0}]}
  - {GET: "{cms}/a"}
- name: A finalizer is removed by an apply
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{held}"}
  - {DELETE: "{cms}/a"}
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
  - {GET: "{cms}/a"}
- name: An object cannot be recreated while finalizers delay its deletion
  steps:
  - {POST: "{cms}", body: "{held}"}
  - {DELETE: "{cms}/a"}
  - {POST: "{cms}", body: "{cm}"}
- name: A deletion increments the generation
  steps:
  - {POST: "{deps}", body: "{dep}", with: {metadata: {finalizers: [example.com/f]}}}
  - {DELETE: "{deps}/a", show: [/metadata/generation, /metadata/deletionGracePeriodSeconds, /kind]}
- name: A foreground deletion waits on a finalizer
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {DELETE: "{cms}/a?propagationPolicy=Foreground"}
- name: An orphaning deletion waits on a finalizer
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {DELETE: "{cms}/a", body: {propagationPolicy: Orphan}}
- name: A second deletion changes how dependents are treated
  steps:
  - {POST: "{cms}", body: "{held}"}
  - {DELETE: "{cms}/a", body: {propagationPolicy: Foreground}}
  - {DELETE: "{cms}/a", body: {propagationPolicy: Orphan}}
  - {DELETE: "{cms}/a", body: {propagationPolicy: Background}}
- name: An unknown propagation policy is refused
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {DELETE: "{cms}/a", body: {propagationPolicy: Sideways}}
  - {DELETE: "{cms}/a?propagationPolicy=Sideways"}
- name: A deletion with both orphanDependents and propagationPolicy is refused
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {DELETE: "{cms}/a", body: {propagationPolicy: Orphan, orphanDependents: true}}
- name: The legacy option orphanDependents adds the orphan finalizer
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {DELETE: "{cms}/a", body: {orphanDependents: true}}
- name: A deletion with a malformed body is refused
  left_out: both servers refuse the request, but describe the wrong type differently
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {DELETE: "{cms}/a", raw: "{nonsense"}
  - {DELETE: "{cms}/a", body: {gracePeriodSeconds: text}}
- name: A deletion with a body of another kind is refused
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {DELETE: "{cms}/a", body: {apiVersion: v1, kind: Pod}}
- name: Deleting a ConfigMap ignores a negative grace period
  steps:
  - {POST: "{cms}", body: "{held}"}
  - {DELETE: "{cms}/a", body: {gracePeriodSeconds: -1}}
- name: A Pod without a node is deleted immediately
  steps:
  - {POST: "{pods}", body: "{pod}"}
  - {DELETE: "{pods}/a"}
  - {GET: "{pods}/a"}
- name: A Pod on a node is deleted after its grace period
  left_out: nothing runs Pods or reports that they have ended, so the embedded API deletes the Pod immediately
  steps:
  - {POST: "{pods}", body: "{pod}", with: {spec: {nodeName: n1}}}
  - {DELETE: "{pods}/a"}
  - {GET: "{pods}/a"}
- name: A Pod on a node is deleted immediately with a grace period of zero
  steps:
  - {POST: "{pods}", body: "{pod}", with: {spec: {nodeName: n1}}}
  - {DELETE: "{pods}/a", body: {gracePeriodSeconds: 0}}
  - {GET: "{pods}/a"}
- name: Deleting a collection returns the deleted objects
  steps:
  - {POST: "{secrets}", body: {metadata: {name: a}}}
  - {POST: "{secrets}", body: {metadata: {name: b, finalizers: [example.com/f]}}}
  - {DELETE: "{secrets}"}
  - {GET: "{secrets}"}
- name: Deleting some kinds returns the deleted object
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {DELETE: "{deps}/a"}
  - {POST: "/api/v1/namespaces/{ns}/services", body: {metadata: {name: a}, spec: {clusterIP: None}}}
  - {DELETE: "/api/v1/namespaces/{ns}/services/a", show: [/kind, /status]}
  - {POST: "/api/v1/namespaces/{ns}/serviceaccounts", body: {metadata: {name: a}}}
  - {DELETE: "/api/v1/namespaces/{ns}/serviceaccounts/a"}
  - {POST: "/api/v1/namespaces/{ns}/resourcequotas", body: {metadata: {name: a}}}
  - {DELETE: "/api/v1/namespaces/{ns}/resourcequotas/a"}
- name: A system namespace cannot be deleted
  steps:
  - {DELETE: /api/v1/namespaces/default}
  - {DELETE: /api/v1/namespaces/kube-system}
