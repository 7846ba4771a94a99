topic: CustomResourceDefinitions
let:
  crds: /apis/apiextensions.k8s.io/v1/customresourcedefinitions
  group: "{id}.example.com"
  names: {plural: things, singular: thing, kind: Thing, listKind: ThingList}
  object: {type: object, properties: {spec: {type: object, properties: {size: {type: integer}}}}}
  version: {name: v1, served: true, storage: true, schema: {openAPIV3Schema: "{object}"}}
  crd: {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: "things.{id}.example.com"}, spec: {group: "{group}", scope: Namespaced, names: "{names}", versions: ["{version}"]}}
cases:
- name: A definition is created, established and served
  steps:
  - {POST: "{crds}", body: "{crd}", show: [/metadata/name, /metadata/generation, /spec]}
  - {GET: "{crds}/things.{group}", until: {status: {conditions: [{type: Established, status: "True"}]}}, show: [/status, /spec]}
  - {GET: "/apis/{group}/v1/namespaces/default/things", until: {kind: ThingList}}
  - {GET: "/apis/{group}/v1", until: {groupVersion: "{group}/v1"}, show: [/kind, /groupVersion, /resources/0/name, /resources/0/kind, /resources/0/singularName, /resources/0/namespaced]}
- name: Names of a definition are defaulted
  steps:
  - {POST: "{crds}", body: "{crd}", with: {spec: {names: {plural: things, kind: Thing, singular: null, listKind: null}}}, show: [/spec]}
- name: A definition with a mismatched name is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {metadata: {name: other}}}]
- name: A definition without a group, names or versions is refused
  left_out: both servers refuse the request, but the embedded API reports no error for listKind, because it sets a default for that field
  steps:
  - {POST: "{crds}", body: {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: "things.{group}"}, spec: {}}}
- name: A definition with malformed names is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {names: {kind: "thing!", listKind: A_B, shortNames: [A], categories: ["Ä"]}}}}]
- name: A definition of an unknown scope is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {scope: Galaxy}}}]
- name: A definition without a schema is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true}]}}}]
- name: A definition with zero or two storage versions is refused
  left_out: both servers refuse the request. The embedded API names the versions, and a real server prints them as Go values
  steps:
  - {POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: false, schema: {openAPIV3Schema: "{object}"}}]}}}
  - {POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: "{object}"}}, {name: v2, served: true, storage: true, schema: {openAPIV3Schema: "{object}"}}]}}}
- name: A definition with a duplicate version is refused
  left_out: both servers refuse the request, but with different messages
  steps:
  - {POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: "{object}"}}, {name: v1, served: true, storage: false, schema: {openAPIV3Schema: "{object}"}}]}}}
- name: A version with a malformed name is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: V_1, served: true, storage: true, schema: {openAPIV3Schema: "{object}"}}]}}}]
- name: A group without a dot is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {metadata: {name: things.nodots}, spec: {group: nodots}}}]
- name: A protected group is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {metadata: {name: things.k8s.io}, spec: {group: k8s.io}}}]
- name: A schema without a type is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {properties: {spec: {properties: {a: {}}}}}}}]}}}]
- name: A schema whose root is not an object is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: string}}}]}}}]
- name: A schema of an unknown type is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: text}}}}}]}}}]
- name: An array without items is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: array}}}}}]}}}]
- name: A schema with properties and additional properties is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {a: {type: string}}, additionalProperties: {type: string}}}}}}]}}}]
- name: A schema with a reference, definitions or pattern properties is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, $ref: "#/x", definitions: {a: {type: string}}, patternProperties: {a: {type: string}}}}}}}]}}}]
- name: A schema that requires unique items is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: array, uniqueItems: true, items: {type: string}}}}}}]}}}]
- name: A schema that constrains metadata is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {metadata: {type: object, properties: {labels: {type: object}}}}}}}]}}}]
- name: A default that does not fit its schema is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {size: {type: integer, default: big}, name: {type: string, default: "", minLength: 2}}}}}}}]}}}]
- name: A default with unknown fields is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, default: {a: b}, properties: {size: {type: integer}}}}}}}]}}}]
- name: x-kubernetes-preserve-unknown-fields cannot be false
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, x-kubernetes-preserve-unknown-fields: false}}}}}]}}}]
- name: The legacy field preserveUnknownFields is refused
  left_out: the embedded API drops this field, which belongs to the old API version of definitions
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {preserveUnknownFields: true}}}]
- name: An int-or-string field with a type is accepted
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: string, x-kubernetes-int-or-string: true}}}}}]}}, show: [/spec]}]
- name: A list map with missing, unknown or optional keys is refused
  steps:
  - {POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: array, x-kubernetes-list-type: map, items: {type: object, properties: {a: {type: string}}}}}}}}]}}}
  - {POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [b], items: {type: object, properties: {a: {type: string}}}}}}}}]}}}
  - {POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [a], items: {type: object, properties: {a: {type: string}}}}}}}}]}}}
- name: A list type that is unknown, or is set on a non-list, is refused
  steps:
  - {POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: array, x-kubernetes-list-type: bag, items: {type: string}}}}}}]}}}
  - {POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: string, x-kubernetes-list-type: set}}}}}]}}}
- name: A set of non-atomic objects is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: array, x-kubernetes-list-type: set, items: {type: object, properties: {a: {type: string}}}}}}}}]}}}]
- name: An unknown map type is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, x-kubernetes-map-type: bag}}}}}]}}}]
- name: A pattern that does not compile is refused
  left_out: both servers refuse the request, but word the error in the pattern differently
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: string, pattern: "("}}}}}]}}}]
- name: A rule that does not compile is refused
  left_out: both servers refuse the request, but word the error in the rule differently
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, x-kubernetes-validations: [{rule: "self.nothing > 0"}]}}}}}]}}}]
- name: A rule that is empty or does not return a boolean is refused
  left_out: the embedded API checks the type of a rule when it evaluates the rule, and then refuses the object
  steps:
  - {POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, x-kubernetes-validations: [{rule: ""}]}}}}}]}}}
  - {POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, x-kubernetes-validations: [{rule: "1 + 1"}]}}}}}]}}}
- name: A subresource with malformed paths is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, subresources: {scale: {specReplicasPath: replicas, statusReplicasPath: .spec.x, labelSelectorPath: x}}, schema: {openAPIV3Schema: "{object}"}}]}}}]
- name: A printer column that is incomplete or of an unknown type is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, additionalPrinterColumns: [{name: A, type: text, jsonPath: a}, {}], schema: {openAPIV3Schema: "{object}"}}]}}}]
- name: A webhook conversion without a webhook is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {conversion: {strategy: Webhook}}}}]
- name: An unknown conversion strategy is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {conversion: {strategy: Magic}}}}]
- name: A selectable field that is missing from the schema is refused
  steps: [{POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, served: true, storage: true, selectableFields: [{jsonPath: .spec.none}, {jsonPath: spec}], schema: {openAPIV3Schema: "{object}"}}]}}}]
- name: The scope, group, kind and plural of a definition cannot change
  steps:
  - {POST: "{crds}", body: "{crd}", show: [/kind]}
  - {GET: "{crds}/things.{group}", until: {status: {conditions: [{type: Established, status: "True"}]}}, show: [/kind]}
  - {MERGE: "{crds}/things.{group}", body: {spec: {scope: Cluster}}}
  - {MERGE: "{crds}/things.{group}", body: {spec: {group: other.example.com}}}
  - {MERGE: "{crds}/things.{group}", body: {spec: {names: {kind: Other}}}}
  - {MERGE: "{crds}/things.{group}", body: {spec: {names: {plural: others}}}}
- name: A definition is deleted with its objects
  steps:
  - {POST: "{crds}", body: "{crd}", show: [/kind]}
  - {GET: "/apis/{group}/v1/namespaces/default/things", until: {kind: ThingList}}
  - {POST: "/apis/{group}/v1/namespaces/default/things", body: {apiVersion: "{group}/v1", kind: Thing, metadata: {name: a}}, show: [/kind]}
  - {DELETE: "{crds}/things.{group}", show: [/kind, /metadata/finalizers]}
  - {GET: "{crds}/things.{group}", until: gone}
- name: Names that another definition uses are not accepted
  left_out: the embedded API accepts none of the names if one of them conflicts
  steps:
  - {POST: "{crds}", body: "{crd}", show: [/kind]}
  - {GET: "{crds}/things.{group}", until: {status: {conditions: [{type: Established, status: "True"}]}}, show: [/kind]}
  - {POST: "{crds}", body: "{crd}", with: {metadata: {name: "others.{group}"}, spec: {names: {plural: others, singular: other, kind: Thing}}}, show: [/kind]}
  - {GET: "{crds}/others.{group}", until: {status: {conditions: [{type: NamesAccepted, status: "False"}]}}, show: [/status]}
- name: A version that is no longer served is not found
  steps:
  - {POST: "{crds}", body: "{crd}", with: {spec: {versions: ["{version}", {name: v2, served: true, storage: false, schema: {openAPIV3Schema: "{object}"}}]}}, show: [/kind]}
  - {GET: "/apis/{group}/v2/namespaces/default/things", until: {kind: ThingList}, show: [/apiVersion]}
  - {POST: "/apis/{group}/v2/namespaces/default/things", body: {apiVersion: "{group}/v2", kind: Thing, metadata: {name: a}, spec: {size: 1}}}
  - {GET: "/apis/{group}/v1/namespaces/default/things/a"}
  - {JSON: "{crds}/things.{group}", body: [{op: replace, path: /spec/versions/1/served, value: false}], show: [/kind]}
  - {GET: "/apis/{group}/v2/namespaces/default/things/a", until: gone}
- name: The storage version is listed in the status
  steps:
  - {POST: "{crds}", body: "{crd}", show: [/kind]}
  - {GET: "{crds}/things.{group}", until: {status: {storedVersions: [v1], conditions: [{type: Established}]}}, show: [/kind]}
  - {JSON: "{crds}/things.{group}", body: [{op: replace, path: /spec/versions, value: [{name: v1, served: true, storage: false, schema: {openAPIV3Schema: "{object}"}}, {name: v2, served: true, storage: true, schema: {openAPIV3Schema: "{object}"}}]}], show: [/status/storedVersions]}
  - {JSON: "{crds}/things.{group}", body: [{op: replace, path: /spec/versions, value: [{name: v2, served: true, storage: true, schema: {openAPIV3Schema: "{object}"}}]}], show: [/reason, /message]}
- name: A definition keeps a condition that a client adds
  steps:
  - {POST: "{crds}", body: "{crd}", show: [/kind]}
  - {GET: "{crds}/things.{group}", until: {status: {conditions: [{type: Established, status: "True"}]}}, show: [/kind]}
  - {JSON: "{crds}/things.{group}/status", body: [{op: add, path: /status/conditions/-, value: {type: Migrated, status: "True"}}], show: [/status/conditions/2/type]}
- name: A new default applies to stored objects when they are read
  steps:
  - {POST: "{crds}", body: "{crd}", show: [/kind]}
  - {GET: "/apis/{group}/v1/namespaces/{ns}/things", until: {kind: ThingList}, show: [/kind]}
  - {POST: "/apis/{group}/v1/namespaces/{ns}/things", body: {apiVersion: "{group}/v1", kind: Thing, metadata: {name: a}, spec: {}}, show: [/spec]}
  - {JSON: "{crds}/things.{group}", body: [{op: add, path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/size/default, value: 3}], show: [/kind]}
  - {GET: "/apis/{group}/v1/namespaces/{ns}/things/a", until: {spec: {size: 3}}, show: [/spec]}
- name: A status update removes a migrated version from the stored versions
  steps:
  - {POST: "{crds}", body: "{crd}", show: [/kind]}
  - {GET: "{crds}/things.{group}", until: {status: {storedVersions: [v1], conditions: [{type: Established}]}}, show: [/kind]}
  - {JSON: "{crds}/things.{group}", body: [{op: replace, path: /spec/versions, value: [{name: v1, served: true, storage: false, schema: {openAPIV3Schema: "{object}"}}, {name: v2, served: true, storage: true, schema: {openAPIV3Schema: "{object}"}}]}], show: [/status/storedVersions]}
  - {JSON: "{crds}/things.{group}/status", body: [{op: replace, path: /status/storedVersions, value: [v2]}], show: [/status/storedVersions]}
  - {JSON: "{crds}/things.{group}", body: [{op: remove, path: /spec/versions/0}], show: [/status/storedVersions]}
