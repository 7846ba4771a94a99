topic: Selectors and lists
let:
  cms: /api/v1/namespaces/{ns}/configmaps
  secrets: /api/v1/namespaces/{ns}/secrets
  pods: /api/v1/namespaces/{ns}/pods
  list: /api/v1/namespaces/selectors/secrets
setup:
- {POST: /api/v1/namespaces, body: {metadata: {name: selectors}}}
- {POST: "{list}", body: {metadata: {name: a, labels: {app: web, tier: "1"}}}}
- {POST: "{list}", body: {metadata: {name: b, labels: {app: web, tier: "2"}}, type: example.com/t}}
- {POST: "{list}", body: {metadata: {name: c, labels: {app: db, tier: "10", example.com/x: ""}}}}
- {POST: "{list}", body: {metadata: {name: d}}}
cases:
- name: A list returns all objects in name order
  steps: [{GET: "{list}"}]
- name: A list of an empty namespace has no items
  steps: [{GET: "{secrets}"}]
- name: A list of a namespace that does not exist has no items
  steps: [{GET: /api/v1/namespaces/nowhere/secrets}]
- name: Labels are selected by equality
  steps:
  - {GET: "{list}?labelSelector=app%3Dweb"}
  - {GET: "{list}?labelSelector=app%3D%3Dweb,tier%3D2"}
- name: An inequality selector also matches objects without the label
  steps: [{GET: "{list}?labelSelector=app!%3Dweb"}]
- name: Labels are selected by their presence and absence
  steps:
  - {GET: "{list}?labelSelector=app"}
  - {GET: "{list}?labelSelector=!app"}
- name: Labels are selected by sets
  steps:
  - {GET: "{list}?labelSelector=app%20in%20(web,%20db)"}
  - {GET: "{list}?labelSelector=app%20notin%20(web)"}
  - {GET: "{list}?labelSelector=app%20in%20(web),tier%20notin%20(1)"}
- name: Labels are selected by numeric comparison
  steps:
  - {GET: "{list}?labelSelector=tier%3E1"}
  - {GET: "{list}?labelSelector=tier%3C10"}
- name: A label with a prefix and an empty value is selected
  steps:
  - {GET: "{list}?labelSelector=example.com/x"}
  - {GET: "{list}?labelSelector=example.com/x%3D"}
- name: An empty selector selects everything
  steps: [{GET: "{list}?labelSelector=&fieldSelector="}]
- name: A malformed label selector is refused
  steps:
  - {GET: "{list}?labelSelector=a%20b"}
  - {GET: "{list}?labelSelector=a%20in%20(b"}
  - {GET: "{list}?labelSelector=%3Dx"}
- name: A truncated label selector is refused
  steps:
  - {GET: "{list}?labelSelector=a%20in"}
  - {GET: "{list}?labelSelector=a%20in%20b"}
  - {GET: "{list}?labelSelector=a,"}
  - {GET: "{list}?labelSelector=!"}
- name: A label selector with a malformed key or value is refused
  steps:
  - {GET: "{list}?labelSelector=a/b/c%3Dd"}
  - {GET: "{list}?labelSelector=a%3D-d"}
- name: A comparison with a non-numeric value is refused
  steps: [{GET: "{list}?labelSelector=tier%3Ex"}]
- name: Objects are selected by name and namespace
  steps:
  - {GET: "{list}?fieldSelector=metadata.name%3Db"}
  - {GET: "{list}?fieldSelector=metadata.name!%3Db"}
  - {GET: "{list}?fieldSelector=metadata.namespace%3Dother"}
- name: Fields and labels are selected together
  steps: [{GET: "{list}?fieldSelector=metadata.name!%3Db&labelSelector=app%3Dweb"}]
- name: Secrets are selected by their type
  steps: [{GET: "{list}?fieldSelector=type%3Dexample.com/t"}]
- name: A field that cannot be selected is refused
  steps: [{GET: "{list}?fieldSelector=data.x%3Dy"}]
- name: A malformed field selector is refused
  steps:
  - {GET: "{list}?fieldSelector=metadata.name"}
  - {GET: "{list}?fieldSelector=%3Dx"}
- name: Pods are selected by node and phase
  steps:
  - {POST: "{pods}", body: {metadata: {name: a}, spec: {nodeName: n1, tolerations: [{operator: Exists}], containers: [{name: main, image: nginx}]}}}
  - {POST: "{pods}", body: {metadata: {name: b}, spec: {tolerations: [{operator: Exists}], containers: [{name: main, image: nginx}]}}}
  - {GET: "{pods}?fieldSelector=spec.nodeName%3Dn1", show: [/items/0/metadata/name, /items/1]}
  - {GET: "{pods}?fieldSelector=spec.nodeName%3D,status.phase%3DPending", show: [/items/0/metadata/name, /items/1]}
  - {GET: "{pods}?fieldSelector=status.phase!%3DPending"}
- name: Namespaces are selected by phase and label
  steps:
  - {GET: "/api/v1/namespaces?fieldSelector=status.phase%3DActive&labelSelector=kubernetes.io/metadata.name%3D{ns}"}
  - {GET: "/api/v1/namespaces?fieldSelector=status.phase%3DTerminating&labelSelector=kubernetes.io/metadata.name%3D{ns}"}
- name: A list across namespaces returns the objects of all namespaces
  steps:
  - {POST: "{cms}", body: {metadata: {name: a, labels: {which: "{id}"}}}}
  - {POST: /api/v1/namespaces, body: {metadata: {name: "{id}x"}}, show: [/kind]}
  - {POST: "/api/v1/namespaces/{id}x/configmaps", body: {metadata: {name: a, labels: {which: "{id}"}}}}
  - {GET: "/api/v1/configmaps?labelSelector=which%3D{id}"}
- name: One object is selected across namespaces
  steps: [{GET: "/api/v1/secrets?fieldSelector=metadata.name%3Dc,metadata.namespace%3Dselectors"}]
- name: A table of Secrets has the columns Name, Type, Data and Age
  steps: [{GET: "/api/v1/namespaces/selectors/secrets?labelSelector=app", accept: "application/json;as=Table;g=meta.k8s.io;v=v1", show: [/kind, /apiVersion, /rows, /columnDefinitions/0/name, /columnDefinitions/0/format, /columnDefinitions/1/name, /columnDefinitions/1/type, /columnDefinitions/2/name, /columnDefinitions/2/type, /columnDefinitions/3/name, /columnDefinitions/3/priority]}]
- name: Table rows omit the object or include the whole object on request
  steps:
  - {GET: "/api/v1/namespaces/selectors/secrets?labelSelector=tier&includeObject=None", accept: "application/json;as=Table;g=meta.k8s.io;v=v1", show: [/kind, /apiVersion, /rows, /columnDefinitions/0/name, /columnDefinitions/0/format, /columnDefinitions/1/name, /columnDefinitions/1/type, /columnDefinitions/2/name, /columnDefinitions/2/type, /columnDefinitions/3/name, /columnDefinitions/3/priority]}
  - {GET: "/api/v1/namespaces/selectors/secrets?labelSelector=tier&includeObject=Object", accept: "application/json;as=Table;g=meta.k8s.io;v=v1", show: [/kind, /apiVersion, /rows, /columnDefinitions/0/name, /columnDefinitions/0/format, /columnDefinitions/1/name, /columnDefinitions/1/type, /columnDefinitions/2/name, /columnDefinitions/2/type, /columnDefinitions/3/name, /columnDefinitions/3/priority]}
- name: Tables of pods and deployments have their columns
  steps:
  - {POST: "{pods}", body: {metadata: {name: a}, spec: {tolerations: [{operator: Exists}], containers: [{name: main, image: nginx}]}}}
  - {GET: "{pods}?includeObject=None", accept: "application/json;as=Table;g=meta.k8s.io;v=v1", show: [/kind, /apiVersion, /rows, /columnDefinitions/0/name, /columnDefinitions/0/format, /columnDefinitions/1/name, /columnDefinitions/1/type, /columnDefinitions/2/name, /columnDefinitions/2/type, /columnDefinitions/3/name, /columnDefinitions/3/priority]}
  - {POST: "/apis/apps/v1/namespaces/{ns}/deployments", body: {metadata: {name: a}, spec: {selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: nginx}]}}}}}
  - {GET: "/apis/apps/v1/namespaces/{ns}/deployments/a?includeObject=None", accept: "application/json;as=Table;g=meta.k8s.io;v=v1", show: [/kind, /apiVersion, /rows, /columnDefinitions/0/name, /columnDefinitions/0/format, /columnDefinitions/1/name, /columnDefinitions/1/type, /columnDefinitions/2/name, /columnDefinitions/2/type, /columnDefinitions/3/name, /columnDefinitions/3/priority]}
- name: Unknown parameters are ignored
  steps: [{GET: "{list}?fieldSelector=metadata.name%3Db&nonsense=1&pretty=false"}]
- name: All selected objects are deleted at once
  steps:
  - {POST: "{secrets}", body: {metadata: {name: a, labels: {app: web}}}}
  - {POST: "{secrets}", body: {metadata: {name: b, labels: {app: db}}}}
  - {POST: "{secrets}", body: {metadata: {name: c, labels: {app: web}}}}
  - {DELETE: "{secrets}?labelSelector=app%3Dweb"}
  - {GET: "{secrets}"}
- name: A deletion that selects nothing returns an empty list
  steps: [{DELETE: "{secrets}?labelSelector=app%3Dnone"}]
- name: A deletion with a malformed selector is refused
  steps: [{DELETE: "{secrets}?labelSelector=app%20in"}, {DELETE: "{secrets}?fieldSelector=foo%3Dbar"}]
- name: Columns of a table are described
  steps: [{GET: "/api/v1/namespaces/selectors/secrets?includeObject=None", accept: "application/json;as=Table;g=meta.k8s.io;v=v1", show: [/columnDefinitions/0/description]}]
  left_out: the embedded API has no descriptions for the columns of built-in kinds. No client prints them
