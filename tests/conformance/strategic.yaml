topic: Strategic merge patches
let:
  cms: /api/v1/namespaces/{ns}/configmaps
  deps: /apis/apps/v1/namespaces/{ns}/deployments
  svcs: /api/v1/namespaces/{ns}/services
  svc: {metadata: {name: a}, spec: {clusterIP: None, selector: {app: a}, ports: [{name: http, port: 80}, {name: https, port: 443}]}}
  dep:
    metadata: {name: a}
    spec:
      selector: {matchLabels: {app: a}}
      template:
        metadata: {labels: {app: a}}
        spec:
          containers:
          - {name: main, image: "nginx:1", env: [{name: A, value: "1"}, {name: B, value: "2"}], args: [x, z], ports: [{containerPort: 80}]}
          - {name: side, image: "side:1"}
          volumes: [{name: tmp, emptyDir: {}}]
          tolerations: [{key: a, operator: Exists}]
cases:
- name: A strategic patch changes a container by name
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {STRATEGIC: "{deps}/a", body: {spec: {template: {spec: {containers: [{name: main, image: "nginx:2"}]}}}}}
- name: A strategic patch adds a container at the start of the list
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {STRATEGIC: "{deps}/a", body: {spec: {template: {spec: {containers: [{name: new, image: "new:1"}]}}}}}
- name: A strategic patch deletes a container
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {STRATEGIC: "{deps}/a", body: {spec: {template: {spec: {containers: [{name: side, $patch: delete}]}}}}}
- name: A strategic patch changes environment variables by name
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {STRATEGIC: "{deps}/a", body: {spec: {template: {spec: {containers: [{name: main, env: [{name: B, value: "3"}, {name: C, value: "4"}]}]}}}}}
- name: A strategic patch deletes an environment variable
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {STRATEGIC: "{deps}/a", body: {spec: {template: {spec: {containers: [{name: main, env: [{name: A, $patch: delete}]}]}}}}}
- name: A strategic patch replaces lists without a merge key
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {STRATEGIC: "{deps}/a", body: {spec: {template: {spec: {containers: [{name: main, args: [q]}], tolerations: [{key: b, operator: Exists}]}}}}}
- name: A strategic patch replaces a list with a replace directive
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {STRATEGIC: "{deps}/a", body: {spec: {template: {spec: {containers: [{$patch: replace}, {name: only, image: "only:1"}]}}}}}
- name: A strategic patch replaces a map with a replace directive
  steps:
  - {POST: "{cms}", body: {metadata: {name: a, labels: {a: b}}, data: {k: v, l: w}}}
  - {STRATEGIC: "{cms}/a", body: {data: {$patch: replace, m: new}}}
- name: A strategic patch sets the order of a list
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {STRATEGIC: "{deps}/a", body: {spec: {template: {spec: {"$setElementOrder/containers": [{name: side}, {name: main}], containers: [{name: side, image: "side:2"}]}}}}}
- name: A strategic patch deletes from a list of strings
  steps:
  - {POST: "{cms}", body: {metadata: {name: a, finalizers: [example.com/a, example.com/b]}}}
  - {STRATEGIC: "{cms}/a", body: {metadata: {"$deleteFromPrimitiveList/finalizers": [example.com/a]}}}
- name: A strategic patch adds to a list of strings
  steps:
  - {POST: "{cms}", body: {metadata: {name: a, finalizers: [example.com/a]}}}
  - {STRATEGIC: "{cms}/a", body: {metadata: {finalizers: [example.com/b]}}}
- name: A strategic patch sets the order of a list of strings
  steps:
  - {POST: "{cms}", body: {metadata: {name: a, finalizers: [example.com/a, example.com/b]}}}
  - {STRATEGIC: "{cms}/a", body: {metadata: {"$setElementOrder/finalizers": [example.com/c, example.com/b, example.com/a], finalizers: [example.com/c]}}}
- name: A strategic patch keeps only the fields that retainKeys lists
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {STRATEGIC: "{deps}/a", body: {spec: {strategy: {$retainKeys: [type], type: Recreate}}}}
- name: A strategic patch replaces a volume's source with retainKeys
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {STRATEGIC: "{deps}/a", body: {spec: {template: {spec: {volumes: [{name: tmp, $retainKeys: [name, configMap], configMap: {name: x}}]}}}}}
- name: A strategic patch removes fields that are set to null
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {STRATEGIC: "{deps}/a", body: {spec: {template: {spec: {volumes: null, tolerations: null, containers: [{name: main, args: null, env: null}]}}}}}
- name: A strategic patch changes a port of a Service
  steps:
  - {POST: "{svcs}", body: "{svc}"}
  - {STRATEGIC: "{svcs}/a", body: {spec: {ports: [{port: 80, targetPort: 8080}]}}, show: [/spec/ports]}
- name: A strategic patch deletes a port of a Service
  steps:
  - {POST: "{svcs}", body: "{svc}"}
  - {STRATEGIC: "{svcs}/a", body: {spec: {ports: [{port: 443, $patch: delete}]}}, show: [/spec/ports]}
- name: A strategic patch merges labels and annotations
  steps:
  - {POST: "{cms}", body: {metadata: {name: a, labels: {a: b, c: d}}}}
  - {STRATEGIC: "{cms}/a", body: {metadata: {labels: {a: null, e: f}, annotations: {g: h}}}}
- name: A strategic patch that changes nothing writes nothing
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {STRATEGIC: "{deps}/a", body: {spec: {template: {spec: {containers: [{name: main, image: "nginx:1"}]}}}}}
- name: A strategic patch of an item without its key is refused
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {STRATEGIC: "{deps}/a", body: {spec: {template: {spec: {containers: [{image: "nginx:2"}]}}}}}
- name: A strategic patch with an unknown directive is refused
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {STRATEGIC: "{deps}/a", body: {spec: {$patch: invent}}}
- name: A strategic patch with a value of the wrong type is refused
  left_out: both servers refuse the request, but describe the wrong type differently
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {STRATEGIC: "{deps}/a", body: {spec: {replicas: text}}}
- name: A strategic patch that is a list is refused
  steps:
  - {POST: "{cms}", body: {metadata: {name: a}}}
  - {STRATEGIC: "{cms}/a", raw: "[]"}
- name: A strategic patch with invalid JSON is refused
  steps:
  - {POST: "{cms}", body: {metadata: {name: a}}}
  - {STRATEGIC: "{cms}/a", raw: "{nonsense"}
- name: A strategic patch of a missing object is refused
  steps: [{STRATEGIC: "{cms}/a", body: {}}]
- name: A strategic patch merges owner references by uid
  steps:
  - {POST: "{cms}", body: {metadata: {name: a, ownerReferences: [{apiVersion: example.com/v1, kind: Thing, name: x, uid: 00000000-0000-0000-0000-000000000001}]}}}
  - {STRATEGIC: "{cms}/a", body: {metadata: {ownerReferences: [{apiVersion: example.com/v1, kind: Thing, name: z, uid: 00000000-0000-0000-0000-000000000002}]}}}
  - {STRATEGIC: "{cms}/a", body: {metadata: {ownerReferences: [{$patch: delete, uid: 00000000-0000-0000-0000-000000000001}]}}}
- name: A strategic patch merges status conditions by type
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {STRATEGIC: "{deps}/a/status", body: {status: {replicas: 1, conditions: [{type: Available, status: "True", reason: R, message: m}]}}}
  - {STRATEGIC: "{deps}/a/status", body: {status: {conditions: [{type: Progressing, status: "False"}, {type: Available, status: "False"}]}}}
- name: A strategic patch with a stale resource version is a conflict
  steps:
  - {POST: "{cms}", body: {metadata: {name: a}}, as: x}
  - {MERGE: "{cms}/a", body: {data: {k: z}}}
  - {STRATEGIC: "{cms}/a", body: {metadata: {resourceVersion: "{x.metadata.resourceVersion}"}, data: {k: q}}}
