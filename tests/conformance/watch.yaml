topic: Watches
let:
  secrets: /api/v1/namespaces/{ns}/secrets
  cms: /api/v1/namespaces/{ns}/configmaps
  ws: /apis/watch.example.com/v1/namespaces/{ns}/widgets
  w: {apiVersion: watch.example.com/v1, kind: Widget, metadata: {name: a}, spec: {size: 1}}
  crds: /apis/apiextensions.k8s.io/v1/customresourcedefinitions
  s: {metadata: {name: a}}
setup:
- POST: "{crds}"
  body: {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: widgets.watch.example.com}, spec: {group: watch.example.com, scope: Namespaced, names: {plural: widgets, singular: widget, kind: Widget, listKind: WidgetList}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {size: {type: integer}}}}}}}]}}
- {GET: /apis/watch.example.com/v1/widgets, until: {kind: WidgetList}}
cases:
- name: A watch reports additions, modifications and deletions in order
  steps:
  - {GET: "{secrets}", as: l}
  - WATCH: "{secrets}?watch=true&resourceVersion={l.metadata.resourceVersion}"
    take: 4
    during:
    - {POST: "{secrets}", body: "{s}"}
    - {MERGE: "{secrets}/a", body: {data: {k: AAAA}}}
    - {POST: "{secrets}", body: {metadata: {name: b}}}
    - {DELETE: "{secrets}/a"}
- name: A watch without a version begins with the existing objects
  steps:
  - {POST: "{secrets}", body: "{s}"}
  - {POST: "{secrets}", body: {metadata: {name: b}}}
  - WATCH: "{secrets}?watch=true"
    first: 2
    take: 3
    during: [{POST: "{secrets}", body: {metadata: {name: c}}}]
- name: A watch from version 0 begins with the existing objects
  steps:
  - {POST: "{secrets}", body: "{s}"}
  - WATCH: "{secrets}?watch=1&resourceVersion=0"
    take: 1
- name: A watch resumes after a version
  steps:
  - {POST: "{secrets}", body: "{s}", as: x}
  - {POST: "{secrets}", body: {metadata: {name: b}}}
  - {DELETE: "{secrets}/a"}
  - {WATCH: "{secrets}?watch=true&resourceVersion={x.metadata.resourceVersion}", take: 2}
- name: A write that changes nothing causes no event
  steps:
  - {POST: "{secrets}", body: "{s}", as: x}
  - WATCH: "{secrets}?watch=true&resourceVersion={x.metadata.resourceVersion}"
    take: 1
    during:
    - {MERGE: "{secrets}/a", body: {metadata: {labels: null}}}
    - {MERGE: "{secrets}/a?dryRun=All", body: {metadata: {labels: {a: b}}}}
    - {POST: "{secrets}", body: {metadata: {name: marker}}}
- name: A watch by label reports when an object starts and stops matching
  steps:
  - {POST: "{secrets}", body: "{s}", as: x}
  - WATCH: "{secrets}?watch=true&resourceVersion={x.metadata.resourceVersion}&labelSelector=app%3Dweb"
    take: 4
    during:
    - {MERGE: "{secrets}/a", body: {metadata: {labels: {app: web}}}}
    - {MERGE: "{secrets}/a", body: {data: {k: AAAA}}}
    - {MERGE: "{secrets}/a", body: {metadata: {labels: {app: db}}}}
    - {MERGE: "{secrets}/a", body: {data: {k: BBBB}}}
    - {POST: "{secrets}", body: {metadata: {name: b, labels: {app: web}}}}
- name: A watch by name reports only that object
  steps:
  - {GET: "{secrets}", as: l}
  - WATCH: "{secrets}?watch=true&resourceVersion={l.metadata.resourceVersion}&fieldSelector=metadata.name%3Db"
    take: 2
    during:
    - {POST: "{secrets}", body: "{s}"}
    - {POST: "{secrets}", body: {metadata: {name: b}}}
    - {DELETE: "{secrets}/b"}
- name: A watch on the legacy path reports the same events
  steps:
  - {POST: "{secrets}", body: "{s}", as: x}
  - WATCH: "/api/v1/watch/namespaces/{ns}/secrets?resourceVersion={x.metadata.resourceVersion}"
    take: 1
    during: [{DELETE: "{secrets}/a"}]
- name: A watch of one object on the legacy path reports the same events
  steps:
  - {POST: "{secrets}", body: "{s}", as: x}
  - WATCH: "/api/v1/watch/namespaces/{ns}/secrets/a?resourceVersion={x.metadata.resourceVersion}"
    take: 1
    during: [{POST: "{secrets}", body: {metadata: {name: b}}}, {DELETE: "{secrets}/a"}]
- name: A watch across namespaces reports events from all namespaces
  steps:
  - {POST: /api/v1/namespaces, body: {metadata: {name: "{id}x"}}, show: [/kind]}
  - {GET: "{secrets}", as: l}
  - WATCH: "/api/v1/secrets?watch=true&resourceVersion={l.metadata.resourceVersion}&labelSelector=which%3D{id}"
    take: 2
    during:
    - {POST: "{secrets}", body: {metadata: {name: a, labels: {which: "{id}"}}}}
    - {POST: "/api/v1/namespaces/{id}x/secrets", body: {metadata: {name: a, labels: {which: "{id}"}}}}
- name: A watch ends at its timeout
  steps:
  - {POST: "{secrets}", body: "{s}"}
  - {WATCH: "{secrets}?watch=true&timeoutSeconds=1"}
- name: Initial events come before a bookmark that ends them
  steps:
  - {POST: "{secrets}", body: "{s}"}
  - {POST: "{secrets}", body: {metadata: {name: b}}}
  - {WATCH: "{secrets}?watch=true&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan", take: 3}
- name: Changes come after initial events
  steps:
  - {POST: "{secrets}", body: "{s}", as: x}
  - WATCH: "{secrets}?watch=true&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan&resourceVersion={x.metadata.resourceVersion}"
    first: 2
    take: 3
    during: [{MERGE: "{secrets}/a", body: {data: {k: AAAA}}}]
- name: An empty namespace has only the bookmark as its initial event
  steps: [{WATCH: "{secrets}?watch=true&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan", take: 1}]
- name: Selectors apply to initial events
  steps:
  - {POST: "{secrets}", body: "{s}"}
  - {POST: "{secrets}", body: {metadata: {name: b, labels: {a: b}}}}
  - {WATCH: "{secrets}?watch=true&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan&labelSelector=a%3Db", take: 2}
- name: Initial events without resourceVersionMatch are refused
  steps:
  - {WATCH: "{secrets}?watch=true&sendInitialEvents=true&allowWatchBookmarks=true"}
- name: resourceVersionMatch without initial events is refused
  steps:
  - {WATCH: "{secrets}?watch=true&resourceVersionMatch=NotOlderThan&resourceVersion=5"}
- name: Initial events with an unsupported resourceVersionMatch are refused
  steps:
  - {WATCH: "{secrets}?watch=true&sendInitialEvents=true&resourceVersionMatch=Exact&resourceVersion=5"}
- name: Initial events are omitted when sendInitialEvents is false
  steps:
  - {POST: "{secrets}", body: "{s}", as: x}
  - WATCH: "{secrets}?watch=true&sendInitialEvents=false&resourceVersionMatch=NotOlderThan&resourceVersion={x.metadata.resourceVersion}"
    take: 1
    during: [{POST: "{secrets}", body: {metadata: {name: b}}}]
- name: A watch from a version older than its kind ends with 410
  left_out: the embedded API serves the watch as long as it has every change of the kind
  steps:
  - {WATCH: "{ws}?watch=true&resourceVersion=1", take: 1, during: [{POST: "{ws}", body: "{w}", show: [/kind]}]}
- name: A watch from a non-numeric version is refused
  steps: [{WATCH: "{secrets}?watch=true&resourceVersion=x"}]
- name: A watch with a malformed selector is refused
  steps:
  - {WATCH: "{secrets}?watch=true&labelSelector=a%20in"}
  - {WATCH: "{secrets}?watch=true&fieldSelector=data.x%3D1"}
- name: A watch of a kind that does not exist is refused
  steps: [{WATCH: "/api/v1/namespaces/{ns}/nothings?watch=true"}]
- name: A metadata watch reports only metadata
  steps:
  - {POST: "{secrets}", body: "{s}", as: x}
  - WATCH: "{secrets}?watch=true&resourceVersion={x.metadata.resourceVersion}"
    accept: application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1
    take: 2
    during: [{MERGE: "{secrets}/a", body: {data: {k: AAAA}}}, {DELETE: "{secrets}/a"}]
- name: A table watch reports rows, with columns in the first event
  left_out: the embedded API has no descriptions for the columns of built-in kinds. No client prints them
  steps:
  - {POST: "{secrets}", body: "{s}", as: x}
  - WATCH: "{secrets}?watch=true&resourceVersion={x.metadata.resourceVersion}"
    accept: application/json;as=Table;g=meta.k8s.io;v=v1
    take: 2
    during: [{MERGE: "{secrets}/a", body: {metadata: {labels: {a: b}}}}, {DELETE: "{secrets}/a"}]
- name: A deletion that waits for a finalizer is first reported as a modification
  steps:
  - {POST: "{secrets}", body: {metadata: {name: a, finalizers: [example.com/f]}}, as: x}
  - WATCH: "{secrets}?watch=true&resourceVersion={x.metadata.resourceVersion}"
    take: 2
    during: [{DELETE: "{secrets}/a"}, {MERGE: "{secrets}/a", body: {metadata: {finalizers: null}}}]
- name: Deleting a collection causes an event for each object
  steps:
  - {POST: "{secrets}", body: "{s}"}
  - {POST: "{secrets}", body: {metadata: {name: b}}, as: x}
  - WATCH: "{secrets}?watch=true&resourceVersion={x.metadata.resourceVersion}"
    take: 2
    during: [{DELETE: "{secrets}"}]
- name: A custom resource is watched
  steps:
  - {GET: "{ws}", as: l}
  - WATCH: "{ws}?watch=true&resourceVersion={l.metadata.resourceVersion}"
    take: 3
    during:
    - {POST: "{ws}", body: "{w}"}
    - {MERGE: "{ws}/a", body: {spec: {size: 2}}}
    - {DELETE: "{ws}/a"}
- name: Initial events of custom resources come before a bookmark
  steps:
  - {POST: "{ws}", body: "{w}"}
  - {WATCH: "{ws}?watch=true&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan", take: 2}
- name: A watch of pods by node reports when a pod is bound
  steps:
  - {POST: "/api/v1/namespaces/{ns}/pods", body: {metadata: {name: a}, spec: {tolerations: [{operator: Exists}], containers: [{name: main, image: nginx}]}}, as: x}
  - WATCH: "/api/v1/namespaces/{ns}/pods?watch=true&resourceVersion={x.metadata.resourceVersion}&fieldSelector=spec.nodeName%3Dn1"
    take: 1
    during: [{POST: "/api/v1/namespaces/{ns}/pods/a/binding", body: {apiVersion: v1, kind: Binding, metadata: {name: a}, target: {kind: Node, name: n1}}}]
- name: An apply causes an event when it creates or changes an object
  steps:
  - {GET: "{cms}", as: l}
  - WATCH: "{cms}?watch=true&resourceVersion={l.metadata.resourceVersion}&fieldSelector=metadata.name%3Da"
    take: 2
    during:
    - {APPLY: "{cms}/a?fieldManager=m", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {k: v}}}
    - {APPLY: "{cms}/a?fieldManager=m", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {k: v}}}
    - {APPLY: "{cms}/a?fieldManager=m", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {k: w}}}
