topic: Paging and versions of lists
let:
  secrets: /api/v1/namespaces/{ns}/secrets
  list: /api/v1/namespaces/paging/secrets
setup:
- {POST: /api/v1/namespaces, body: {metadata: {name: paging}}}
- {POST: "{list}", body: {metadata: {name: a, labels: {odd: "1"}}}, as: first}
- {POST: "{list}", body: {metadata: {name: b}}}
- {POST: "{list}", body: {metadata: {name: c, labels: {odd: "1"}}}}
- {POST: "{list}", body: {metadata: {name: d}}}
- {POST: "{list}", body: {metadata: {name: e, labels: {odd: "1"}}}}
cases:
- name: A list is read page by page
  steps:
  - {GET: "{list}?limit=2", as: p}
  - {GET: "{list}?limit=2&continue={p.metadata.continue}", as: q}
  - {GET: "{list}?limit=2&continue={q.metadata.continue}"}
- name: A page that holds everything has no continue token
  steps:
  - {GET: "{list}?limit=5"}
  - {GET: "{list}?limit=500"}
- name: A limit of zero means unlimited
  steps:
  - {GET: "{list}?limit=0"}
- name: The last page may use a different limit
  steps:
  - {GET: "{list}?limit=1", as: p}
  - {GET: "{list}?limit=100&continue={p.metadata.continue}"}
  - {GET: "{list}?continue={p.metadata.continue}"}
- name: Pages of a list with a selector omit the remaining item count
  steps:
  - {GET: "{list}?limit=1&labelSelector=odd%3D1", as: p}
  - {GET: "{list}?limit=1&labelSelector=odd%3D1&continue={p.metadata.continue}", as: q}
  - {GET: "{list}?limit=1&labelSelector=odd%3D1&continue={q.metadata.continue}"}
- name: Later pages use the snapshot of the first page
  left_out: the embedded API shows an object that was deleted after the first page. The object has the resource version of its deletion
  steps:
  - {POST: "{secrets}", body: {metadata: {name: a}}}
  - {POST: "{secrets}", body: {metadata: {name: b}}}
  - {POST: "{secrets}", body: {metadata: {name: d}}}
  - {GET: "{secrets}?limit=1", as: p}
  - {POST: "{secrets}", body: {metadata: {name: c}}}
  - {DELETE: "{secrets}/d"}
  - {GET: "{secrets}?limit=10&continue={p.metadata.continue}"}
- name: A continue token with a resource version is also refused on a later page
  steps:
  - {GET: "{list}?limit=2", as: p}
  - {GET: "{list}?limit=2&continue={p.metadata.continue}", as: q}
  - {GET: "{list}?limit=2&continue={q.metadata.continue}&resourceVersion={p.metadata.resourceVersion}"}
- name: A continue token with invalid JSON is refused
  steps:
  - {GET: "{list}?limit=2&continue=nonsense"}
  left_out: both servers refuse the request, but describe the invalid bytes differently
- name: A continue token of an unknown version is refused
  steps:
  - {GET: "{list}?limit=2&continue=e30"}
- name: A continue token without a resource version or a start key is refused
  steps:
  # {"v":"meta.k8s.io/v1","start":"a"}, and {"v":"meta.k8s.io/v1","rv":5}
  - {GET: "{list}?limit=2&continue=eyJ2IjoibWV0YS5rOHMuaW8vdjEiLCJzdGFydCI6ImEifQ"}
  - {GET: "{list}?limit=2&continue=eyJ2IjoibWV0YS5rOHMuaW8vdjEiLCJydiI6NX0"}
- name: A continue token with a resource version is refused
  steps:
  - {GET: "{list}?limit=2", as: p}
  - {GET: "{list}?limit=2&continue={p.metadata.continue}&resourceVersion=5"}
- name: A non-numeric limit is refused
  steps: [{GET: "{list}?limit=x"}]
- name: A list at resource version 0 may be of any age
  steps: [{GET: "{list}?resourceVersion=0"}]
- name: A list is not older than the requested resource version
  steps:
  - {POST: "{secrets}", body: {metadata: {name: a}}, as: x}
  - {GET: "{secrets}?resourceVersion={x.metadata.resourceVersion}"}
  - {GET: "{secrets}?resourceVersion={x.metadata.resourceVersion}&resourceVersionMatch=NotOlderThan"}
- name: A list is read at an exact resource version
  steps:
  - {POST: "{secrets}", body: {metadata: {name: a}}, as: x}
  - {POST: "{secrets}", body: {metadata: {name: b}}}
  - {GET: "{secrets}?resourceVersion={x.metadata.resourceVersion}&resourceVersionMatch=Exact"}
- name: A list at an exact resource version shows objects as they were
  left_out: the embedded API shows the current state of an object that has since changed
  steps:
  - {POST: "{secrets}", body: {metadata: {name: a}, data: {k: AAAA}}, as: x}
  - {PUT: "{secrets}/a", body: {metadata: {name: a}, data: {k: BBBB}}}
  - {GET: "{secrets}?resourceVersion={x.metadata.resourceVersion}&resourceVersionMatch=Exact"}
- name: A non-numeric resource version is refused
  steps:
  - {GET: "{list}?resourceVersion=x"}
  - {GET: "{list}?resourceVersion=x&watch=true"}
- name: resourceVersionMatch needs a resource version and a known value
  steps:
  - {GET: "{list}?resourceVersionMatch=Exact"}
  - {GET: "{list}?resourceVersion=5&resourceVersionMatch=Nearly"}
  - {GET: "{list}?resourceVersion=0&resourceVersionMatch=Exact"}
- name: An object is read with resource version 0 or with a minimum resource version
  steps:
  - {POST: "{secrets}", body: {metadata: {name: a}}, as: x}
  - {GET: "{secrets}/a?resourceVersion=0"}
  - {GET: "{secrets}/a?resourceVersion={x.metadata.resourceVersion}"}
- name: A non-numeric resource version is refused for a single object
  steps: [{GET: "{list}/a?resourceVersion=x"}]
- name: sendInitialEvents is refused without a watch
  steps: [{GET: "{list}?sendInitialEvents=true&resourceVersionMatch=NotOlderThan"}]
- name: Metadata-only lists and tables support paging
  steps:
  - {GET: "{list}?limit=1", accept: "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"}
  - {GET: "{list}?limit=1&includeObject=None", accept: "application/json;as=Table;g=meta.k8s.io;v=v1", show: [/kind, /metadata/continue, /metadata/remainingItemCount, /rows]}
