topic: Subresources and generation
let:
  deps: /apis/apps/v1/namespaces/{ns}/deployments
  pods: /api/v1/namespaces/{ns}/pods
  cms: /api/v1/namespaces/{ns}/configmaps
  svcs: /api/v1/namespaces/{ns}/services
  dep: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {replicas: 1, selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: "nginx:1"}]}}}}
  pod: {apiVersion: v1, kind: Pod, metadata: {name: a, labels: {app: a}}, spec: {tolerations: [{operator: Exists}], containers: [{name: main, image: "nginx:1"}]}}
cases:
- name: A status is read and replaced through its subresource
  steps:
  - {POST: "{deps}", body: "{dep}", as: x}
  - {PUT: "{deps}/a/status", body: "{x}", with: {status: {replicas: 1, observedGeneration: 1}, spec: {replicas: 5}, metadata: {labels: {a: b}, annotations: {c: d}}}}
  - {GET: "{deps}/a/status"}
- name: A status is ignored when an object is created or replaced
  steps:
  - {POST: "{deps}", body: "{dep}", with: {status: {replicas: 5}}, as: x}
  - {PUT: "{deps}/a", body: "{x}", with: {status: {replicas: 6}, spec: {replicas: 2}}}
- name: A status accepts merge patches, JSON patches and strategic patches
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {MERGE: "{deps}/a/status", body: {status: {replicas: 1}}}
  - {JSON: "{deps}/a/status", body: [{op: replace, path: /status/replicas, value: 2}]}
  - {STRATEGIC: "{deps}/a/status", body: {status: {readyReplicas: 1}}}
- name: A patch of the status subresource ignores the spec
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {MERGE: "{deps}/a/status", body: {spec: {replicas: 7}}}
- name: A status with a stale resource version is a conflict
  steps:
  - {POST: "{deps}", body: "{dep}", as: x}
  - {MERGE: "{deps}/a", body: {spec: {replicas: 2}}}
  - {PUT: "{deps}/a/status", body: "{x}", with: {status: {replicas: 1}}}
- name: An apply of a status with a different uid is refused
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {APPLY: "{deps}/a/status?fieldManager=m", body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a, uid: 00000000-0000-0000-0000-000000000001}, status: {replicas: 1}}}
- name: A status request for a missing object is refused
  steps:
  - {GET: "{deps}/a/status"}
  - {PUT: "{deps}/a/status", body: "{dep}"}
  - {MERGE: "{deps}/a/status", body: {}}
- name: A ConfigMap has no status
  steps:
  - {POST: "{cms}", body: {metadata: {name: a}}}
  - {GET: "{cms}/a/status"}
  - {PUT: "{cms}/a/status", body: {metadata: {name: a}}}
- name: An unknown subresource is not found
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {GET: "{deps}/a/nothing"}
- name: A status cannot be created or deleted
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {POST: "{deps}/a/status", body: "{dep}"}
  - {DELETE: "{deps}/a/status"}
- name: A scale is read
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {GET: "{deps}/a/scale"}
- name: A scale is replaced
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {GET: "{deps}/a/scale", as: s}
  - {PUT: "{deps}/a/scale", body: "{s}", with: {spec: {replicas: 4}}}
  - {GET: "{deps}/a"}
- name: A scale is patched
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {MERGE: "{deps}/a/scale", body: {spec: {replicas: 3}}}
  - {JSON: "{deps}/a/scale", body: [{op: replace, path: /spec/replicas, value: 2}]}
  - {GET: "{deps}/a"}
- name: A scale is applied
  left_out: the embedded API records the fields of an applied Scale as an update
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {APPLY: "{deps}/a/scale?fieldManager=m&force=true", body: {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: a}, spec: {replicas: 3}}}
  - {GET: "{deps}/a"}
- name: A negative scale is refused
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {MERGE: "{deps}/a/scale", body: {spec: {replicas: -1}}}
- name: A scale with a stale resource version is a conflict
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {GET: "{deps}/a/scale", as: s}
  - {MERGE: "{deps}/a", body: {spec: {paused: true}}}
  - {PUT: "{deps}/a/scale", body: "{s}", with: {spec: {replicas: 4}}}
- name: A scale request for a missing object is refused
  steps:
  - {GET: "{deps}/a/scale"}
  - {MERGE: "{deps}/a/scale", body: {spec: {replicas: 1}}}
- name: StatefulSets and ReplicaSets have a scale subresource
  steps:
  - {POST: "/apis/apps/v1/namespaces/{ns}/replicasets", body: {metadata: {name: a}, spec: {replicas: 2, selector: {matchLabels: {app: a}, matchExpressions: [{key: tier, operator: In, values: [x, z]}]}, template: {metadata: {labels: {app: a, tier: x}}, spec: {containers: [{name: main, image: nginx}]}}}}}
  - {GET: "/apis/apps/v1/namespaces/{ns}/replicasets/a/scale"}
  - {POST: "/apis/apps/v1/namespaces/{ns}/statefulsets", body: {metadata: {name: a}, spec: {serviceName: a, selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: nginx}]}}}}}
  - {GET: "/apis/apps/v1/namespaces/{ns}/statefulsets/a/scale"}
- name: A scale with a dry run changes nothing
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {MERGE: "{deps}/a/scale?dryRun=All", body: {spec: {replicas: 3}}}
  - {GET: "{deps}/a/scale"}
- name: A spec change increments the generation
  steps:
  - {POST: "{deps}", body: "{dep}", show: [/metadata/generation]}
  - {MERGE: "{deps}/a", body: {spec: {replicas: 2}}, show: [/metadata/generation]}
  - {MERGE: "{deps}/a", body: {spec: {replicas: 2}}, show: [/metadata/generation]}
  - {MERGE: "{deps}/a", body: {spec: {template: {spec: {priority: 0}}}}, show: [/metadata/generation]}
- name: The generation of a Deployment tracks its annotations, but not its labels or status
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {MERGE: "{deps}/a", body: {metadata: {labels: {a: b}}}, show: [/metadata/generation]}
  - {MERGE: "{deps}/a", body: {metadata: {annotations: {a: b}}}, show: [/metadata/generation]}
  - {MERGE: "{deps}/a/status", body: {status: {replicas: 1}}, show: [/metadata/generation]}
- name: A client cannot set the generation of a Deployment
  steps:
  - {POST: "{deps}", body: "{dep}", with: {metadata: {generation: 7}}, show: [/metadata/generation]}
  - {MERGE: "{deps}/a", body: {metadata: {generation: 9}}, show: [/metadata/generation]}
- name: ConfigMaps and Services have no generation
  steps:
  - {POST: "{cms}", body: {metadata: {name: a}}, show: [/metadata/generation]}
  - {POST: "{svcs}", body: {metadata: {name: a}, spec: {clusterIP: None}}, show: [/metadata/generation]}
- name: A Pod's status is written through its subresource
  steps:
  - {POST: "{pods}", body: "{pod}"}
  - {MERGE: "{pods}/a/status", body: {status: {phase: Running, podIP: 10.1.2.3, conditions: [{type: Ready, status: "True"}]}}}
- name: A Pod is bound to a node once
  steps:
  - {POST: "{pods}", body: "{pod}"}
  - {POST: "{pods}/a/binding", body: {apiVersion: v1, kind: Binding, metadata: {name: a}, target: {kind: Node, name: n1}}}
  - {POST: "{pods}/a/binding", body: {apiVersion: v1, kind: Binding, metadata: {name: a}, target: {kind: Node, name: n2}}}
  - {GET: "{pods}/a"}
- name: A binding without a node is refused
  steps:
  - {POST: "{pods}", body: "{pod}"}
  - {POST: "{pods}/a/binding", body: {apiVersion: v1, kind: Binding, metadata: {name: a}, target: {kind: Node}}}
- name: A Pod is evicted
  steps:
  - {POST: "{pods}", body: "{pod}"}
  - {POST: "{pods}/a/eviction", body: {apiVersion: policy/v1, kind: Eviction, metadata: {name: a}}}
  - {GET: "{pods}/a"}
- name: The image of a Pod can change, but its restart policy cannot
  left_out: both servers refuse the request, but the embedded API does not show a line-by-line diff
  steps:
  - {POST: "{pods}", body: "{pod}"}
  - {STRATEGIC: "{pods}/a", body: {spec: {containers: [{name: main, image: "nginx:2"}]}}, show: [/spec/containers/0/image]}
  - {MERGE: "{pods}/a", body: {spec: {restartPolicy: Never}}, show: [/reason, /details]}
- name: The finalizers and status of a namespace are written through its subresources
  steps:
  - {POST: /api/v1/namespaces, body: {metadata: {name: "{id}x"}}, as: x}
  - {PUT: "/api/v1/namespaces/{id}x/finalize", body: "{x}", with: {spec: {finalizers: [example.com/f]}}}
  - {MERGE: "/api/v1/namespaces/{id}x/status", body: {status: {phase: Active, conditions: [{type: Tested, status: "True"}]}}}
- name: A node's status is written through its subresource
  steps:
  - {POST: /api/v1/nodes, body: {metadata: {name: "{id}"}}}
  - {STRATEGIC: "/api/v1/nodes/{id}/status", body: {status: {capacity: {cpu: "4"}, conditions: [{type: Ready, status: "True", reason: Ok, message: m}], addresses: [{type: InternalIP, address: 10.0.0.1}]}}}
