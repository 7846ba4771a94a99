topic: Custom resources
let:
  crds: /apis/apiextensions.k8s.io/v1/customresourcedefinitions
  ws: /apis/custom.example.com/v1/namespaces/{ns}/widgets
  w: {apiVersion: custom.example.com/v1, kind: Widget, metadata: {name: a}, spec: {size: 1}}
  free: /apis/custom.example.com/v1/frees
setup:
- POST: "{crds}"
  body:
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: {name: widgets.custom.example.com}
    spec:
      group: custom.example.com
      scope: Namespaced
      names: {plural: widgets, singular: widget, kind: Widget, listKind: WidgetList, shortNames: [wd]}
      versions:
      - name: v1
        served: true
        storage: true
        subresources: {status: {}, scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas, labelSelectorPath: .status.selector}}
        additionalPrinterColumns: [{name: Size, type: integer, jsonPath: .spec.size}, {name: Mode, type: string, jsonPath: .spec.mode, priority: 1, description: how}]
        selectableFields: [{jsonPath: .spec.mode}]
        schema:
          openAPIV3Schema:
            type: object
            required: [spec]
            properties:
              spec:
                type: object
                required: [size]
                x-kubernetes-validations:
                - {rule: "!has(self.low) || !has(self.high) || self.low <= self.high", message: low must not be above high, fieldPath: .low}
                - {rule: "!has(oldSelf.fixed) || self.fixed == oldSelf.fixed", message: fixed stays}
                - {rule: "!has(self.limit) || self.size <= self.limit", messageExpression: "'size %d is above %d'.format([self.size, self.limit])", reason: FieldValueForbidden}
                properties:
                  size: {type: integer, minimum: 0, maximum: 100, multipleOf: 1}
                  replicas: {type: integer, default: 1}
                  mode: {type: string, enum: [slow, fast], default: slow}
                  name: {type: string, minLength: 2, maxLength: 5, pattern: "^[a-z]+$"}
                  host: {type: string, format: hostname}
                  when: {type: string, format: date-time}
                  ratio: {type: number, exclusiveMinimum: true, minimum: 0}
                  low: {type: integer}
                  high: {type: integer}
                  limit: {type: integer}
                  fixed: {type: string}
                  "on": {type: boolean}
                  nullish: {type: string, nullable: true, default: there}
                  port: {x-kubernetes-int-or-string: true}
                  nested: {type: object, properties: {deep: {type: object, default: {level: 3}, properties: {level: {type: integer, default: 7}, label: {type: string, default: none}}}}}
                  tags: {type: array, x-kubernetes-list-type: set, items: {type: string}}
                  parts:
                    type: array
                    maxItems: 4
                    x-kubernetes-list-type: map
                    x-kubernetes-list-map-keys: [name, kind]
                    items: {type: object, required: [name], properties: {name: {type: string}, kind: {type: string, default: plain}, count: {type: integer, default: 1}}}
                  steps: {type: array, minItems: 1, items: {type: object, properties: {do: {type: string}}}}
                  atoms: {type: object, x-kubernetes-map-type: atomic, additionalProperties: {type: string}}
                  map: {type: object, maxProperties: 2, additionalProperties: {type: integer, default: 5}}
                  raw: {type: object, x-kubernetes-preserve-unknown-fields: true, properties: {known: {type: integer}}}
                  template: {type: object, x-kubernetes-embedded-resource: true, x-kubernetes-preserve-unknown-fields: true}
                  choice: {type: object, properties: {a: {type: string}, b: {type: string}}, oneOf: [{required: [a]}, {required: [b]}]}
                  not: {type: integer, not: {enum: [13]}}
              status: {type: object, properties: {replicas: {type: integer}, selector: {type: string}, phase: {type: string, default: New}}}
- POST: "{crds}"
  body:
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: {name: frees.custom.example.com}
    spec:
      group: custom.example.com
      scope: Cluster
      names: {plural: frees, singular: free, kind: Free, listKind: FreeList}
      versions:
      - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
- {GET: /apis/custom.example.com/v1/widgets, until: {kind: WidgetList}}
- {GET: /apis/custom.example.com/v1/frees, until: {kind: FreeList}}
- {GET: /apis/custom.example.com/v1, until: {resources: [{name: frees}, {name: widgets}]}}
cases:
- name: A custom resource is created with its defaults
  steps:
  - {POST: "{ws}", body: "{w}"}
  - {GET: "{ws}/a"}
- name: Replacing a custom resource requires its resource version
  steps:
  - {POST: "{ws}", body: "{w}", as: x}
  - {PUT: "{ws}/a", body: "{x}", with: {spec: {size: 2}}}
  - {PUT: "{ws}/a", body: "{w}"}
  - {PUT: "{ws}/a", body: "{x}"}
- name: A custom resource without its kind or version is refused
  steps:
  - {POST: "{ws}", body: {metadata: {name: a}, spec: {size: 1}}}
  - {POST: "{ws}", body: {kind: Widget, metadata: {name: a}, spec: {size: 1}}}
  - {POST: "{ws}", body: {apiVersion: custom.example.com/v1, metadata: {name: a}, spec: {size: 1}}}
- name: A custom resource with a mismatched kind or version is refused
  left_out: both servers refuse the request, but the embedded API does not warn about fields that are unknown to a kind without a schema
  steps:
  - {POST: "{ws}", body: "{w}", with: {kind: Other}}
  - {POST: "{ws}", body: "{w}", with: {apiVersion: custom.example.com/v2}}
- name: A custom resource without a required field is refused
  steps:
  - {POST: "{ws}", body: {apiVersion: custom.example.com/v1, kind: Widget, metadata: {name: a}}}
  - {POST: "{ws}", body: {apiVersion: custom.example.com/v1, kind: Widget, metadata: {name: a}, spec: {}}}
- name: Values of wrong types are refused
  left_out: both servers refuse the request, but for a fractional number, the embedded API omits the errors that follow from the wrong type
  steps:
  - {POST: "{ws}", body: "{w}", with: {spec: {size: big}}}
  - {POST: "{ws}", body: "{w}", with: {spec: {size: 1.5}}}
  - {POST: "{ws}", body: "{w}", with: {spec: {name: 3, "on": "yes", tags: {}, steps: text, map: []}}}
  - {POST: "{ws}", body: "{w}", with: {spec: text}}
- name: Numbers outside their limits are refused
  steps:
  - {POST: "{ws}", body: "{w}", with: {spec: {size: -1}}}
  - {POST: "{ws}", body: "{w}", with: {spec: {size: 101}}}
  - {POST: "{ws}", body: "{w}", with: {spec: {ratio: 0}}}
- name: Strings outside their limits are refused
  steps:
  - {POST: "{ws}", body: "{w}", with: {spec: {name: a}}}
  - {POST: "{ws}", body: "{w}", with: {spec: {name: abcdef}}}
  - {POST: "{ws}", body: "{w}", with: {spec: {name: a1}}}
- name: A value outside its enum is refused
  steps: [{POST: "{ws}", body: "{w}", with: {spec: {mode: medium}}}]
- name: A string in the wrong format is refused
  steps:
  - {POST: "{ws}", body: "{w}", with: {spec: {when: yesterday}}}
  - {POST: "{ws}", body: "{w}", with: {spec: {host: "-a-"}}}
- name: All validation errors are reported together
  steps: [{POST: "{ws}", body: "{w}", with: {spec: {size: -1, mode: medium, name: a, ratio: 0}}}]
- name: A value that violates a rule is refused with the rule's message
  steps:
  - {POST: "{ws}", body: "{w}", with: {spec: {low: 2, high: 1}}}
  - {POST: "{ws}", body: "{w}", with: {spec: {size: 5, limit: 3}}}
- name: A transition rule applies only to changes
  steps:
  - {POST: "{ws}", body: "{w}", with: {spec: {fixed: x}}}
  - {MERGE: "{ws}/a", body: {spec: {fixed: z}}}
  - {MERGE: "{ws}/a", body: {spec: {size: 2}}}
- name: Unknown fields are pruned
  steps:
  - {POST: "{ws}?fieldValidation=Ignore", body: "{w}", with: {spec: {unknown: 1, nested: {unknown: 2}}, other: 3, metadata: {unknown: 4}}}
- name: Unknown fields are kept where the schema preserves them
  steps:
  - {POST: "{ws}", body: "{w}", with: {spec: {raw: {known: 1, unknown: {a: [1, {b: c}]}}}}}
  - {POST: "{ws}", body: "{w}", with: {metadata: {name: b}, spec: {raw: {known: text}}}}
- name: An embedded object needs a kind and a version
  steps:
  - {POST: "{ws}", body: "{w}", with: {spec: {template: {apiVersion: v1, kind: ConfigMap, metadata: {name: x, nonsense: 1}, data: {k: v}}}}}
  - {POST: "{ws}", body: "{w}", with: {metadata: {name: b}, spec: {template: {data: {k: v}}}}}
- name: Nested defaults are set if their parent exists
  steps:
  - {POST: "{ws}", body: "{w}", with: {spec: {nested: {}}}}
  - {POST: "{ws}", body: "{w}", with: {metadata: {name: b}, spec: {nested: {deep: {}}}}}
- name: A null is kept in a nullable field, and counts as absent elsewhere
  steps:
  - {POST: "{ws}", raw: '{"apiVersion":"custom.example.com/v1","kind":"Widget","metadata":{"name":"a"},"spec":{"size":1,"nullish":null,"mode":null}}'}
  - {POST: "{ws}", raw: '{"apiVersion":"custom.example.com/v1","kind":"Widget","metadata":{"name":"b"},"spec":{"size":null}}'}
- name: Empty lists and maps in the spec of a custom resource are kept
  steps:
  - {POST: "{ws}", body: "{w}", with: {metadata: {labels: {}, annotations: {}}, spec: {tags: [], map: {}, nested: {deep: {}}}}}
- name: An int-or-string field accepts both types
  steps:
  - {POST: "{ws}", body: "{w}", with: {spec: {port: 80}}}
  - {MERGE: "{ws}/a", body: {spec: {port: http}}}
  - {MERGE: "{ws}/a", body: {spec: {port: true}}}
- name: A set cannot contain duplicates
  steps: [{POST: "{ws}", body: "{w}", with: {spec: {tags: [a, b, a]}}}]
- name: Items of a list map are identified by all keys, including defaults
  steps:
  - {POST: "{ws}", body: "{w}", with: {spec: {parts: [{name: a}, {name: a, kind: other}]}}}
  - {POST: "{ws}", body: "{w}", with: {metadata: {name: b}, spec: {parts: [{name: a}, {name: a, kind: plain}]}}}
- name: Too many or too few items are refused
  steps:
  - {POST: "{ws}", body: "{w}", with: {spec: {parts: [{name: a}, {name: b}, {name: c}, {name: d}, {name: e}], steps: [], map: {a: 1, b: 2, c: 3}}}}
- name: A value must match exactly one alternative of oneOf
  left_out: both servers refuse the request, but the embedded API does not list the errors of each alternative
  steps:
  - {POST: "{ws}", body: "{w}", with: {spec: {choice: {}}}}
  - {POST: "{ws}", body: "{w}", with: {spec: {choice: {a: x, b: z}}}}
- name: An excluded value is refused
  steps: [{POST: "{ws}", body: "{w}", with: {spec: {not: 13}}}]
- name: A status is ignored outside its subresource
  steps:
  - {POST: "{ws}", body: "{w}", with: {status: {replicas: 3}}}
  - {MERGE: "{ws}/a", body: {status: {replicas: 4}}}
  - {MERGE: "{ws}/a/status", body: {status: {replicas: 5}, spec: {size: 9}}}
  - {GET: "{ws}/a/status"}
- name: A status write to a custom resource ignores labels
  steps:
  - {POST: "{ws}", body: "{w}", as: x}
  - {PUT: "{ws}/a/status", body: "{x}", with: {metadata: {labels: {a: b}, annotations: {c: d}, finalizers: [example.com/f]}, status: {replicas: 1}}}
- name: An invalid status is refused
  left_out: both servers refuse the request, but the embedded API does not also report that the scale path is unreadable
  steps:
  - {POST: "{ws}", body: "{w}"}
  - {MERGE: "{ws}/a/status", body: {status: {replicas: text}}}
- name: The scale of a custom resource is read and written
  steps:
  - {POST: "{ws}", body: "{w}"}
  - {GET: "{ws}/a/scale"}
  - {MERGE: "{ws}/a/scale", body: {spec: {replicas: 4}}}
  - {MERGE: "{ws}/a/status", body: {status: {replicas: 2, selector: a=b}}, show: [/status]}
  - {GET: "{ws}/a/scale"}
  - {GET: "{ws}/a", show: [/spec, /metadata/generation]}
- name: The generation of a custom resource tracks everything except metadata and status
  steps:
  - {POST: "{ws}", body: "{w}", show: [/metadata/generation]}
  - {MERGE: "{ws}/a", body: {spec: {size: 3}}, show: [/metadata/generation]}
  - {MERGE: "{ws}/a", body: {metadata: {labels: {a: b}}}, show: [/metadata/generation]}
  - {MERGE: "{ws}/a/status", body: {status: {replicas: 3}}, show: [/metadata/generation]}
- name: A strategic patch of a custom resource is refused
  steps:
  - {POST: "{ws}", body: "{w}"}
  - {STRATEGIC: "{ws}/a", body: {spec: {size: 2}}}
- name: A merge patch of a custom resource is validated
  steps:
  - {POST: "{ws}", body: "{w}"}
  - {MERGE: "{ws}/a", body: {spec: {size: text}}}
  - {MERGE: "{ws}/a", body: {spec: {mode: null}}}
  - {MERGE: "{ws}/a", body: {spec: null}}
- name: A JSON patch of a custom resource is validated
  steps:
  - {POST: "{ws}", body: "{w}"}
  - {JSON: "{ws}/a", body: [{op: replace, path: /spec/size, value: 7}]}
  - {JSON: "{ws}/a", body: [{op: replace, path: /spec/size, value: text}]}
- name: A custom resource is applied
  steps:
  - {APPLY: "{ws}/a?fieldManager=m", body: "{w}"}
  - {APPLY: "{ws}/a?fieldManager=m", body: "{w}"}
  - {APPLY: "{ws}/a?fieldManager=n", body: "{w}", with: {spec: {size: 2}}}
  - {APPLY: "{ws}/a?fieldManager=n&force=true", body: "{w}", with: {spec: {size: 2}}}
- name: A list map of a custom resource is applied item by item
  steps:
  - {APPLY: "{ws}/a?fieldManager=m", body: "{w}", with: {spec: {parts: [{name: a, count: 1}, {name: b}]}}}
  - {APPLY: "{ws}/a?fieldManager=n", body: "{w}", with: {spec: {parts: [{name: a, kind: other}, {name: b, count: 3}]}}}
  - {APPLY: "{ws}/a?fieldManager=m", body: "{w}", with: {spec: {parts: [{name: b}]}}}
- name: A set of a custom resource is applied item by item
  steps:
  - {APPLY: "{ws}/a?fieldManager=m", body: "{w}", with: {spec: {tags: [a, b]}}}
  - {APPLY: "{ws}/a?fieldManager=n", body: "{w}", with: {spec: {tags: [b, c]}}}
  - {APPLY: "{ws}/a?fieldManager=m", body: "{w}", with: {spec: {tags: [c]}}}
- name: An atomic list or map of a custom resource is applied as a whole
  steps:
  - {APPLY: "{ws}/a?fieldManager=m", body: "{w}", with: {spec: {atoms: {a: b}, steps: [{do: x}]}}}
  - {APPLY: "{ws}/a?fieldManager=n", body: "{w}", with: {spec: {atoms: {c: d}}}}
  - {APPLY: "{ws}/a?fieldManager=n", body: "{w}", with: {spec: {steps: [{do: x}, {do: z}]}}}
- name: A map of a custom resource is applied key by key
  steps:
  - {APPLY: "{ws}/a?fieldManager=m", body: "{w}", with: {spec: {map: {a: 1}}}}
  - {APPLY: "{ws}/a?fieldManager=n", body: "{w}", with: {spec: {map: {b: 2}}}}
  - {APPLY: "{ws}/a?fieldManager=m", body: "{w}"}
- name: An apply infers the structure of a custom resource's unknown fields from their values
  steps:
  - {APPLY: "{ws}/a?fieldManager=m", body: "{w}", with: {spec: {raw: {x: {a: 1}, l: [1, 2]}}}}
  - {APPLY: "{ws}/a?fieldManager=n", body: "{w}", with: {spec: {raw: {x: {b: 2}}}}}
  - {APPLY: "{ws}/a?fieldManager=n", body: "{w}", with: {spec: {raw: {l: [1]}}}}
- name: An apply to a custom resource with a wrong type, a missing list key or a duplicate item is refused
  steps:
  - {APPLY: "{ws}/a?fieldManager=m", body: "{w}", with: {spec: {size: text}}}
  - {APPLY: "{ws}/a?fieldManager=m", body: "{w}", with: {spec: {parts: {a: b}}}}
  - {APPLY: "{ws}/a?fieldManager=m", body: "{w}", with: {spec: {parts: [{count: 1}]}}}
  - {APPLY: "{ws}/a?fieldManager=m", body: "{w}", with: {spec: {tags: [a, a]}}}
- name: An apply of an invalid value to a custom resource is refused
  steps:
  - {APPLY: "{ws}/a?fieldManager=m", body: "{w}", with: {spec: {size: 500}}}
- name: An apply of an unknown field to a custom resource is refused
  steps:
  - {APPLY: "{ws}/a?fieldManager=m&fieldValidation=Strict", body: "{w}", with: {spec: {unknown: 1}}}
  - {APPLY: "{ws}/a?fieldManager=m", body: "{w}", with: {spec: {unknown: 1}}}
- name: The status of a custom resource is applied
  steps:
  - {APPLY: "{ws}/a?fieldManager=m", body: "{w}", with: {status: {replicas: 3}}}
  - {APPLY: "{ws}/a/status?fieldManager=s", body: {apiVersion: custom.example.com/v1, kind: Widget, metadata: {name: a}, status: {replicas: 3}}}
- name: Custom resources are selected by labels, names and selectable fields
  steps:
  - {POST: "{ws}", body: "{w}", with: {metadata: {labels: {a: b}}}, show: [/kind]}
  - {POST: "{ws}", body: "{w}", with: {metadata: {name: b}, spec: {mode: fast}}, show: [/kind]}
  - {GET: "{ws}"}
  - {GET: "{ws}?labelSelector=a%3Db", show: [/items/0/metadata/name, /items/1]}
  - {GET: "{ws}?fieldSelector=spec.mode%3Dfast", show: [/items/0/metadata/name, /items/1]}
  - {GET: "{ws}?fieldSelector=spec.size%3D1"}
- name: A table of custom resources has the printer columns of their definition
  steps:
  - {POST: "{ws}", body: "{w}", show: [/kind]}
  - {GET: "{ws}?includeObject=None", accept: "application/json;as=Table;g=meta.k8s.io;v=v1", show: [/columnDefinitions/1, /columnDefinitions/2, /kind, /rows/0/cells]}
- name: A custom resource that preserves unknown fields at its root accepts any field
  steps:
  - {POST: "{free}", body: {apiVersion: custom.example.com/v1, kind: Free, metadata: {name: "{id}"}, any: {thing: [1, 2.5, null, "x"]}, status: {a: b}}}
  - {MERGE: "{free}/{id}", body: {any: {other: 1}, status: {a: c}}}
  - {GET: "{free}/{id}/status"}
- name: A custom resource with an invalid name or label is refused
  steps:
  - {POST: "{ws}", body: "{w}", with: {metadata: {name: A_b, labels: {"a b": c}}}}
- name: Deleting a custom resource returns a Status
  steps:
  - {POST: "{ws}", body: "{w}"}
  - {DELETE: "{ws}/a"}
  - {GET: "{ws}/a"}
- name: A collection of custom resources is deleted
  steps:
  - {POST: "{ws}", body: "{w}", show: [/kind]}
  - {DELETE: "{ws}"}
- name: A finalizer delays the deletion of a custom resource
  steps:
  - {POST: "{ws}", body: "{w}", with: {metadata: {finalizers: [example.com/f]}}}
  - {DELETE: "{ws}/a"}
  - {MERGE: "{ws}/a", body: {metadata: {finalizers: []}}}
  - {GET: "{ws}/a"}
- name: A dry run of a custom resource is validated and changes nothing
  steps:
  - {POST: "{ws}?dryRun=All", body: "{w}"}
  - {POST: "{ws}?dryRun=All", body: "{w}", with: {spec: {size: -1}}}
  - {GET: "{ws}/a"}
- name: A custom resource in YAML is accepted
  steps: [{POST: "{ws}", type: application/yaml, raw: "apiVersion: custom.example.com/v1\nkind: Widget\nmetadata: {name: a}\nspec: {size: 4}\n"}]
- name: Numbers in a custom resource keep their type
  steps:
  - {POST: "{ws}", body: "{w}", with: {spec: {ratio: 2, raw: {big: 9007199254740993, small: 0.1, exp: 1.5}}}}
