topic: Unknown and duplicate fields
let:
  cms: /api/v1/namespaces/{ns}/configmaps
  deps: /apis/apps/v1/namespaces/{ns}/deployments
  ws: /apis/fields.example.com/v1/namespaces/{ns}/widgets
  w: {apiVersion: fields.example.com/v1, kind: Widget, metadata: {name: a}, spec: {size: 1}}
  crds: /apis/apiextensions.k8s.io/v1/customresourcedefinitions
  cm: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {k: v}}
  dep: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {replicas: 1, selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: "nginx:1"}]}}}}
setup:
- POST: "{crds}"
  body: {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: widgets.fields.example.com}, spec: {group: fields.example.com, scope: Namespaced, names: {plural: widgets, singular: widget, kind: Widget, listKind: WidgetList}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {size: {type: integer}, list: {type: array, items: {type: object, properties: {a: {type: string}}}}}}}}}}]}}
- {GET: /apis/fields.example.com/v1/widgets, until: {kind: WidgetList}}
cases:
- name: An unknown field is dropped with a warning
  steps: [{POST: "{cms}", body: "{cm}", with: {nonsense: 1}}]
- name: An unknown field is dropped silently in Ignore mode
  steps: [{POST: "{cms}?fieldValidation=Ignore", body: "{cm}", with: {nonsense: 1}}]
- name: An unknown field is refused in Strict mode
  steps: [{POST: "{cms}?fieldValidation=Strict", body: "{cm}", with: {nonsense: 1}}]
- name: Unknown fields are named by their paths
  steps:
  - {POST: "{deps}", body: "{dep}", with: {spec: {nonsense: 1, template: {spec: {containers: [{name: main, image: "nginx:1", foo: bar, ports: [{containerPort: 80, baz: 1}]}]}}}, metadata: {extra: x}}}
  - {POST: "{deps}?fieldValidation=Strict", body: "{dep}", with: {spec: {nonsense: 1, template: {spec: {containers: [{name: main, image: "nginx:1", foo: bar}]}}}, metadata: {extra: x}}}
- name: A field name in the wrong case is unknown
  steps: [{POST: "{deps}", body: "{dep}", with: {spec: {Replicas: 5}}}]
- name: A duplicate field causes a warning or a refusal
  steps:
  - {POST: "{cms}", raw: '{"metadata":{"name":"a"},"data":{"k":"v"},"data":{"l":"w"}}'}
  - {POST: "{cms}?fieldValidation=Strict", raw: '{"metadata":{"name":"b"},"data":{"k":"v","k":"w"}}'}
  - {POST: "{cms}?fieldValidation=Ignore", raw: '{"metadata":{"name":"b"},"data":{"k":"v","k":"w"}}'}
- name: Unknown and duplicate fields are reported in order
  steps:
  - {POST: "{deps}?fieldValidation=Strict", type: application/json, raw: '{"metadata":{"name":"a"},"zeta":{"b":1,"b":2},"spec":{"unknown":1,"replicas":1,"replicas":2,"unknown":2,"selector":{"matchLabels":{"app":"a"}},"paused":true,"paused":false,"template":{"metadata":{"labels":{"app":"a"}},"spec":{"containers":[{"name":"main","name":"main","image":"nginx:1","extra":1}]}}}}'}
  - {POST: "{deps}", type: application/json, raw: '{"metadata":{"name":"a"},"spec":{"unknown":1,"replicas":1,"replicas":2,"selector":{"matchLabels":{"app":"a"}},"template":{"metadata":{"labels":{"app":"a"}},"spec":{"containers":[{"name":"main","image":"nginx:1","extra":1}]}}}}'}
- name: Unknown and duplicate fields of a patch are reported
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {PATCH: "{cms}/a?fieldValidation=Strict", type: application/merge-patch+json, raw: '{"zeta":1,"alpha":1,"data":{"k":"v","k":"w"}}'}
  - {PATCH: "{cms}/a", type: application/merge-patch+json, raw: '{"zeta":1,"alpha":1,"data":{"k":"v","k":"w"}}'}
  - {PATCH: "{cms}/a?fieldValidation=Strict", type: application/json-patch+json, raw: '[{"op":"add","path":"/zeta","value":1,"value":2}]'}
  - {PATCH: "{cms}/a", type: application/json-patch+json, raw: '[{"op":"add","path":"/zeta","value":1,"value":2}]'}
- name: Unknown and duplicate fields of a strategic patch are reported
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {PATCH: "{deps}/a?fieldValidation=Strict", type: application/strategic-merge-patch+json, raw: '{"zeta":1,"alpha":1,"spec":{"paused":false,"paused":true}}'}
  - {PATCH: "{deps}/a", type: application/strategic-merge-patch+json, raw: '{"zeta":1,"alpha":1,"spec":{"paused":false,"paused":true}}'}
- name: Unknown and duplicate fields of a custom resource are reported
  steps:
  - {POST: "{ws}?fieldValidation=Strict", raw: '{"apiVersion":"fields.example.com/v1","kind":"Widget","metadata":{"name":"b","zeta":1},"zeta":{"b":1,"b":2},"alpha":1,"spec":{"size":1,"size":2,"unknown":1,"unknown":2}}'}
  - {POST: "{ws}", raw: '{"apiVersion":"fields.example.com/v1","kind":"Widget","metadata":{"name":"b","zeta":1},"zeta":{"b":1,"b":2},"alpha":1,"spec":{"size":1,"size":2,"unknown":1,"unknown":2}}'}
- name: An unknown field in a replacement causes a warning or a refusal
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {PUT: "{cms}/a", body: "{cm}", with: {nonsense: 1}}
  - {PUT: "{cms}/a?fieldValidation=Strict", body: "{cm}", with: {nonsense: 1}}
- name: An unknown field in a merge patch causes a warning or a refusal
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {MERGE: "{cms}/a", body: {nonsense: 1}}
  - {MERGE: "{cms}/a?fieldValidation=Strict", body: {nonsense: 1}}
- name: An unknown field in a JSON patch causes a warning or a refusal
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {JSON: "{cms}/a", body: [{op: add, path: /nonsense, value: 1}]}
  - {JSON: "{cms}/a?fieldValidation=Strict", body: [{op: add, path: /nonsense, value: 1}]}
- name: An unknown field in a strategic patch causes a warning or a refusal
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {STRATEGIC: "{deps}/a", body: {spec: {nonsense: 1}}}
  - {STRATEGIC: "{deps}/a?fieldValidation=Strict", body: {spec: {nonsense: 1}}}
- name: An unknown field of a custom resource is dropped with a warning or refused
  steps:
  - {POST: "{ws}", body: "{w}", with: {spec: {nonsense: 1, list: [{a: x, b: z}]}, other: 2, metadata: {extra: 3}}}
  - {POST: "{ws}?fieldValidation=Strict", body: "{w}", with: {metadata: {name: b}, spec: {nonsense: 1, list: [{a: x, b: z}]}, other: 2}}
  - {POST: "{ws}?fieldValidation=Ignore", body: "{w}", with: {metadata: {name: c}, spec: {nonsense: 1}}}
- name: A duplicate field in a custom resource causes a warning or a refusal
  steps:
  - {POST: "{ws}", raw: '{"apiVersion":"fields.example.com/v1","kind":"Widget","metadata":{"name":"a"},"spec":{"size":1,"size":2}}'}
  - {POST: "{ws}?fieldValidation=Strict", raw: '{"apiVersion":"fields.example.com/v1","kind":"Widget","metadata":{"name":"b"},"spec":{"size":1,"size":2}}'}
- name: An unknown field in a patch of a custom resource causes a warning or a refusal
  steps:
  - {POST: "{ws}", body: "{w}"}
  - {MERGE: "{ws}/a", body: {spec: {nonsense: 1}}}
  - {MERGE: "{ws}/a?fieldValidation=Strict", body: {spec: {nonsense: 1}}}
- name: An unknown field validation mode is refused
  steps:
  - {POST: "{cms}?fieldValidation=Harsh", body: "{cm}"}
  - {PUT: "{cms}/a?fieldValidation=Harsh", body: "{cm}"}
  - {MERGE: "{cms}/a?fieldValidation=Harsh", body: {}}
