topic: Server-side apply
let:
  cms: /api/v1/namespaces/{ns}/configmaps
  deps: /apis/apps/v1/namespaces/{ns}/deployments
  svcs: /api/v1/namespaces/{ns}/services
  cm: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {k: v}}
  dep: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {replicas: 1, selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: "nginx:1"}]}}}}
cases:
- name: An apply creates a missing object
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
- name: An identical apply changes nothing
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
- name: An apply changes its own fields
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {data: {k: w}}}
- name: An apply removes the fields that it omits
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {data: {l: w}, metadata: {labels: {a: b}}}}
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
- name: An apply that removes the last key removes the map
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
  - {APPLY: "{cms}/a?fieldManager=m", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}}}
- name: An apply of a different value is a conflict
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
  - {APPLY: "{cms}/a?fieldManager=n", body: "{cm}", with: {data: {k: w}}}
- name: An apply of the same value shares the field
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
  - {APPLY: "{cms}/a?fieldManager=n", body: "{cm}"}
  - {APPLY: "{cms}/a?fieldManager=m", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}}}
- name: A forced apply takes ownership of the field
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {data: {l: w}}}
  - {APPLY: "{cms}/a?fieldManager=n&force=true", body: "{cm}", with: {data: {k: w}}}
- name: A conflict with several managers names all fields
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {data: {l: "1", m: "2"}}}
  - {APPLY: "{cms}/a?fieldManager=n", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {x: z}}}}
  - {APPLY: "{cms}/a?fieldManager=o", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {x: other}}, data: {k: x, l: x}}}
- name: A conflict with a plain write (any write other than an apply) names its API version
  steps:
  - {POST: "{cms}?fieldManager=writer", body: "{cm}"}
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {data: {k: w}}}
  - {APPLY: "{cms}/a?fieldManager=m&force=true", body: "{cm}", with: {data: {k: w}}}
- name: A plain write takes ownership of a field without a conflict
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
  - {MERGE: "{cms}/a?fieldManager=writer", body: {data: {k: w}}}
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
- name: A plain write by the same manager gets a separate entry
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
  - {MERGE: "{cms}/a?fieldManager=m", body: {data: {l: w}}}
- name: An apply without a field manager is refused
  steps: [{APPLY: "{cms}/a", body: "{cm}"}]
- name: An apply without a version or kind is refused
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: {kind: ConfigMap, metadata: {name: a}}}
  - {APPLY: "{cms}/a?fieldManager=m", body: {apiVersion: v1, metadata: {name: a}}}
- name: An apply with a mismatched name is refused
  steps: [{APPLY: "{cms}/b?fieldManager=m", body: "{cm}"}]
- name: An apply without a name is refused
  steps: [{APPLY: "{cms}/a?fieldManager=m", body: {apiVersion: v1, kind: ConfigMap, data: {k: v}}}]
- name: An apply with a mismatched namespace is refused
  steps: [{APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {metadata: {namespace: elsewhere}}}]
- name: An apply with a mismatched kind is refused
  steps: [{APPLY: "{cms}/a?fieldManager=m", body: {apiVersion: v1, kind: Secret, metadata: {name: a}}}]
- name: An apply with a mismatched API version is refused
  steps: [{APPLY: "{cms}/a?fieldManager=m", body: {apiVersion: v2, kind: ConfigMap, metadata: {name: a}}}]
- name: An apply with managed fields is refused
  steps: [{APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {metadata: {managedFields: [{manager: x, operation: Apply, apiVersion: v1, fieldsType: FieldsV1, fieldsV1: {}}]}}}]
- name: An apply with a uid to a missing object is a conflict
  steps: [{APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {metadata: {uid: 00000000-0000-0000-0000-000000000001}}}]
- name: An apply with a different uid is refused as Invalid
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {metadata: {uid: 00000000-0000-0000-0000-000000000001}}}
- name: An apply with a stale resource version is a conflict
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}", as: x}
  - {MERGE: "{cms}/a", body: {data: {z: z}}}
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {metadata: {resourceVersion: "{x.metadata.resourceVersion}"}}}
- name: An apply with a resource version creates a missing object
  steps: [{APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {metadata: {resourceVersion: "5"}}}]
- name: An apply with the current resource version is accepted
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}", as: x}
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {data: {k: w}, metadata: {resourceVersion: "{x.metadata.resourceVersion}"}}}
- name: An apply with a value of the wrong type is refused
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {data: {k: 1}}}
  - {APPLY: "{deps}/a?fieldManager=m", body: "{dep}", with: {spec: {replicas: many}}}
- name: An unknown field in an apply is refused in every validation mode
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {nonsense: 1}}
  - {APPLY: "{cms}/a?fieldManager=m&fieldValidation=Strict", body: "{cm}", with: {nonsense: 1}}
  - {APPLY: "{cms}/a?fieldManager=m&fieldValidation=Ignore", body: "{cm}", with: {nonsense: 1}}
- name: An apply in YAML is accepted
  steps: [{APPLY: "{cms}/a?fieldManager=m", raw: "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\ndata:\n  k: |\n    some\n    text\n"}]
- name: An apply of invalid YAML is refused
  left_out: both servers refuse the request, but word the error differently
  steps: [{APPLY: "{cms}/a?fieldManager=m", raw: "a: [b"}]
- name: A duplicate key in an apply causes a refusal or a warning
  left_out: both servers refuse or warn alike, but word the warning differently
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", raw: "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\ndata:\n  k: v\n  k: w\n"}
  - {APPLY: "{cms}/a?fieldManager=m&fieldValidation=Strict", raw: "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\ndata:\n  k: v\n  k: w\n"}
- name: An empty apply is refused
  steps: [{APPLY: "{cms}/a?fieldManager=m", raw: "{}"}]
- name: A field manager that is too long is refused
  steps:
  - {APPLY: "{cms}/a?fieldManager=01234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890", body: "{cm}"}
  - {POST: "{cms}?fieldManager=01234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890", body: "{cm}"}
  - {PUT: "{cms}/a?fieldManager=01234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890", body: "{cm}"}
  - {MERGE: "{cms}/a?fieldManager=01234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890", body: {}}
- name: Force is refused for patches other than apply
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {MERGE: "{cms}/a?force=true", body: {data: {k: w}}}
- name: An apply of an invalid object is refused
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {data: {"a/b": x}}}
  - {APPLY: "{deps}/a?fieldManager=m", body: "{dep}", with: {spec: {replicas: -1}}}
- name: An apply of a Deployment owns nested fields, and defaults have no owner
  steps:
  - {APPLY: "{deps}/a?fieldManager=m", body: "{dep}"}
- name: Containers are applied by name
  steps:
  - {APPLY: "{deps}/a?fieldManager=m", body: "{dep}"}
  - {APPLY: "{deps}/a?fieldManager=n", body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {template: {spec: {containers: [{name: side, image: "side:1"}]}}}}}
  - {APPLY: "{deps}/a?fieldManager=n", body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {template: {spec: {containers: [{name: main, args: [x]}]}}}}}
- name: Ports are applied by number and protocol
  steps:
  - {APPLY: "{deps}/a?fieldManager=m", body: "{dep}", with: {spec: {template: {spec: {containers: [{name: main, image: "nginx:1", ports: [{containerPort: 80, name: http}, {containerPort: 80, protocol: UDP, name: udp}]}]}}}}}
  - {APPLY: "{deps}/a?fieldManager=n", body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {template: {spec: {containers: [{name: main, ports: [{containerPort: 81, protocol: TCP}]}]}}}}}
- name: Environment variables are applied by name and keep their order
  steps:
  - {APPLY: "{deps}/a?fieldManager=m", body: "{dep}", with: {spec: {template: {spec: {containers: [{name: main, image: "nginx:1", env: [{name: B, value: "2"}, {name: A, value: "1"}]}]}}}}}
  - {APPLY: "{deps}/a?fieldManager=n", body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {template: {spec: {containers: [{name: main, env: [{name: C, value: "3"}, {name: A, value: "1"}]}]}}}}}
- name: A list without keys is applied as a whole
  steps:
  - {APPLY: "{deps}/a?fieldManager=m", body: "{dep}", with: {spec: {template: {spec: {containers: [{name: main, image: "nginx:1", args: [a, b]}]}}}}}
  - {APPLY: "{deps}/a?fieldManager=n", body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {template: {spec: {containers: [{name: main, args: [a, c]}]}}}}}
- name: An apply of a list item without its key is refused
  steps:
  - {APPLY: "{deps}/a?fieldManager=m", body: "{dep}", with: {spec: {template: {spec: {containers: [{image: "nginx:1"}]}}}}}
- name: An apply of a duplicate list item is refused
  steps:
  - {APPLY: "{deps}/a?fieldManager=m", body: "{dep}", with: {spec: {template: {spec: {containers: [{name: main, image: "nginx:1"}, {name: main, image: "nginx:2"}]}}}}}
- name: Finalizers are applied as a set
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {metadata: {finalizers: [example.com/a]}}}
  - {APPLY: "{cms}/a?fieldManager=n", body: "{cm}", with: {metadata: {finalizers: [example.com/b]}}}
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
- name: Owner references are applied by uid
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {metadata: {ownerReferences: [{apiVersion: example.com/v1, kind: Thing, name: x, uid: 00000000-0000-0000-0000-000000000001}]}}}
  - {APPLY: "{cms}/a?fieldManager=n", body: "{cm}", with: {metadata: {ownerReferences: [{apiVersion: example.com/v1, kind: Thing, name: z, uid: 00000000-0000-0000-0000-000000000002}]}}}
- name: An atomic map is applied as a whole
  steps:
  - {APPLY: "{deps}/a?fieldManager=m", body: "{dep}"}
  - {APPLY: "{deps}/a?fieldManager=n", body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {selector: {matchLabels: {app: b}}}}}
- name: A shared field is removed when its last owner omits it
  steps:
  - {APPLY: "{deps}/a?fieldManager=m", body: "{dep}", with: {spec: {replicas: 3}}}
  - {APPLY: "{deps}/a?fieldManager=n", body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {replicas: 3}}}
  - {APPLY: "{deps}/a?fieldManager=m", body: "{dep}", with: {spec: {replicas: null}}}
  - {APPLY: "{deps}/a?fieldManager=n", body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}}}
- name: An apply of an equal quantity in a different notation is a conflict
  steps:
  - {APPLY: "{deps}/a?fieldManager=m", body: "{dep}", with: {spec: {template: {spec: {containers: [{name: main, image: "nginx:1", resources: {requests: {cpu: "1"}}}]}}}}}
  - {APPLY: "{deps}/a?fieldManager=n", body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {template: {spec: {containers: [{name: main, resources: {requests: {cpu: 1000m}}}]}}}}}
- name: A status is applied through its subresource
  steps:
  - {APPLY: "{deps}/a?fieldManager=m", body: "{dep}"}
  - {APPLY: "{deps}/a/status?fieldManager=s", body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, status: {replicas: 3, observedGeneration: 1}}}
  # Also changes the spec. Otherwise the real server writes a new version only if the clock has reached the next second.
  - {APPLY: "{deps}/a?fieldManager=m", body: "{dep}", with: {spec: {replicas: 2}, status: {replicas: 9}}}
- name: A conflict in a status names the subresource
  steps:
  - {APPLY: "{deps}/a?fieldManager=m", body: "{dep}"}
  - {APPLY: "{deps}/a/status?fieldManager=s", body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, status: {replicas: 3}}}
  - {APPLY: "{deps}/a/status?fieldManager=t", body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, status: {replicas: 4}}}
- name: An apply to the status of a missing object is refused
  steps:
  - {APPLY: "{deps}/a/status?fieldManager=s", body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, status: {replicas: 3}}}
- name: A null value in an applied string map becomes an empty string
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", raw: '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a","labels":null},"data":{"k":"v","l":null}}'}
- name: An apply of an empty map owns it
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {}}, data: {}}}
- name: Managed fields are reset by an empty entry
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
  - {MERGE: "{cms}/a?fieldManager=n", body: {metadata: {managedFields: [{}]}}}
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}", with: {data: {k: w}}}
- name: Managed fields are edited by a patch
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
  - {JSON: "{cms}/a?fieldManager=n", body: [{op: replace, path: /metadata/managedFields/0/manager, value: renamed}]}
- name: Malformed managed fields are ignored
  steps:
  - {APPLY: "{cms}/a?fieldManager=m", body: "{cm}"}
  - {JSON: "{cms}/a?fieldManager=n", body: [{op: replace, path: /metadata/managedFields/0/operation, value: Invent}]}
  - {JSON: "{cms}/a?fieldManager=n", body: [{op: replace, path: /metadata/managedFields/0/fieldsV1, value: {x: {}}}]}
- name: An apply of a Service merges ports by number and protocol
  steps:
  - {APPLY: "{svcs}/a?fieldManager=m", body: {apiVersion: v1, kind: Service, metadata: {name: a}, spec: {clusterIP: None, ports: [{name: http, port: 80}]}}}
  - {APPLY: "{svcs}/a?fieldManager=n", body: {apiVersion: v1, kind: Service, metadata: {name: a}, spec: {ports: [{name: other, port: 81, protocol: TCP}]}}}
- name: The last value of a duplicate YAML key wins, unless validation is strict
  steps:
  - {APPLY: "/api/v1/namespaces/{ns}/configmaps/a?fieldManager=m&fieldValidation=Strict", raw: &twice "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\ndata:\n  k: a\n  k: b\n"}
  - {APPLY: "/api/v1/namespaces/{ns}/configmaps/a?fieldManager=m&fieldValidation=Ignore", raw: *twice, show: [/data]}
