topic: Manifests as charts write them
let:
  core: /api/v1/namespaces/{ns}
  apps: /apis/apps/v1/namespaces/{ns}
  jobs: /apis/batch/v1/namespaces/{ns}/jobs
  crds: /apis/apiextensions.k8s.io/v1/customresourcedefinitions
  flow: /apis/flowcontrol.apiserver.k8s.io/v1
  things: /apis/acceptance.example.com/v1/namespaces/{ns}/things
  main: {name: a, image: "a:1"}
  mounting: {name: a, image: "a:1", volumeMounts: [{name: data, mountPath: /data}]}
  claim: {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  workload: {metadata: {name: a}, spec: {selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: ["{main}"]}}}}
  job: {metadata: {name: a}, spec: {template: {metadata: {labels: {app: a}}, spec: {restartPolicy: Never, containers: ["{main}"]}}}}
  thing: {apiVersion: acceptance.example.com/v1, kind: Thing, metadata: {name: a}}
  crd:
    metadata: {name: "things.{id}.example.com"}
    spec: {group: "{id}.example.com", scope: Namespaced, names: {kind: Thing, plural: things}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}
setup:
- POST: "{crds}"
  body: "{crd}"
  with:
    spec:
      versions:
      - name: v1
        served: true
        storage: true
        additionalPrinterColumns: [{name: First, type: string, jsonPath: ".spec.open[].a"}]
        schema:
          openAPIV3Schema:
            type: object
            properties:
              spec:
                type: object
                properties:
                  word: {type: string, pattern: '^[\w-.[]{1,200}{}$', x-kubernetes-validations: [{rule: "self.matches('^[^[]+{}$')"}]}
                  labels: {type: object, additionalProperties: {type: string}}
                  any: {x-kubernetes-preserve-unknown-fields: true}
                  open: {type: array, x-kubernetes-preserve-unknown-fields: true, items: {type: object}}
                  mixed: {type: object, properties: {a: {type: string}}, additionalProperties: true}
                  closed: {type: object, additionalProperties: false}
                  port: {type: string, x-kubernetes-int-or-string: true}
                  size: {x-kubernetes-preserve-unknown-fields: true, anyOf: [{type: integer}, {type: string}]}
                  choice: {type: object, x-kubernetes-preserve-unknown-fields: true, oneOf: [{properties: {a: {minimum: 1}}}]}
                  inner: {type: object, x-kubernetes-embedded-resource: true, properties: {metadata: {type: object}}}
                  ref:
                    type: object
                    x-kubernetes-map-type: atomic
                    x-kubernetes-validations: [{rule: "self.namespace != '' && !has(self.note)"}]
                    properties:
                      namespace: {type: string, maxLength: 9, x-kubernetes-validations: [{rule: self == oldSelf}]}
                      note: {type: string, nullable: true}
                  label:
                    type: string
                    maxLength: 70
                    x-kubernetes-validations:
                    - rule: "!format.dns1123Label().validate(self).hasValue()"
                    - rule: "format.named('uuid').hasValue() && !format.dns1035LabelPrefix().validate('a-').hasValue()"
                  set: {type: array, maxItems: 9, items: {type: integer}, x-kubernetes-validations: [{rule: "sets.contains([1, 2], self) && sets.intersects(self, [1]) && !sets.equivalent(self, [1])"}]}
                  network:
                    type: string
                    maxLength: 50
                    x-kubernetes-validations:
                    - rule: cidr(self).masked().ip() == cidr(self).ip() && cidr(self).ip().isGlobalUnicast()
                    - rule: ip.isCanonical('::1') && !ip.isCanonical('::A') && ip('fe80::1').isLinkLocalUnicast() && ip('ff02::1').isLinkLocalMulticast()
- {GET: /apis/acceptance.example.com/v1/things, until: {items: []}}
cases:
- name: A StatefulSet mounts its claim templates, and no other missing volume
  steps:
  - {POST: "{apps}/statefulsets", body: "{workload}", with: {spec: {template: {spec: {containers: ["{mounting}"]}}}}, show: []}
  - {POST: "{apps}/statefulsets", body: "{workload}", with: {spec: {volumeClaimTemplates: ["{claim}"], template: {spec: {containers: ["{mounting}"]}}}}}
  - {MERGE: "{apps}/statefulsets/a", body: {spec: {replicas: 2, serviceName: ""}}, show: [/spec]}
- name: A StatefulSet may have invalid fields that its controller replaces
  steps:
  - {POST: "{apps}/statefulsets", body: "{workload}", with: {spec: {volumeClaimTemplates: ["{claim}"], template: {spec: {hostname: $(NAME), volumes: [{name: data, persistentVolumeClaim: {claimName: ""}}]}}}}, show: [/spec]}
- name: A claim template needs an access mode and a size
  steps: [{POST: "{apps}/statefulsets", body: "{workload}", with: {spec: {volumeClaimTemplates: [{metadata: {name: data}}]}}}]
- name: A zero value is dropped unless it differs from an absent one
  steps:
  - POST: "{apps}/deployments"
    body: "{workload}"
    with:
      spec:
        replicas: 0
        paused: false
        minReadySeconds: 0
        template:
          spec:
            hostNetwork: false
            priorityClassName: ""
            automountServiceAccountToken: false
            tolerations: [{key: a, operator: "", effect: "", value: ""}]
            containers: [{name: a, image: a, env: [{name: A, value: ""}], readinessProbe: {initialDelaySeconds: 0, periodSeconds: 0, tcpSocket: {port: 80}}}]
  - {MERGE: "{apps}/deployments/a", body: {spec: {template: {spec: {hostPID: false}}}}, show: [/metadata/generation]}
  - {MERGE: "{apps}/deployments/a/status", body: {status: {readyReplicas: 0, collisionCount: 0}}, show: [/status]}
- name: A zero value does not change an immutable spec
  steps:
  - {POST: "{core}/pods", body: {metadata: {name: a}, spec: {containers: ["{main}"]}}, show: []}
  - {MERGE: "{core}/pods/a", body: {spec: {hostIPC: false}}, show: [/spec]}
- name: A null in a list or among quantities is a zero value
  steps:
  - {POST: "{core}/pods", body: {metadata: {name: a}, spec: {containers: [{name: a, image: a, args: [null], resources: {limits: {cpu: null}}}]}}, show: [/spec]}
- name: Only a Pod gets host ports, and only a template may have a blank image
  steps:
  - {POST: "{apps}/daemonsets", body: "{workload}", with: {spec: {template: {spec: {hostNetwork: true, containers: [{name: a, image: " ", ports: [{containerPort: 80}]}]}}}}, show: [/spec]}
  - {POST: "{core}/pods", body: {metadata: {name: a}, spec: {containers: [{name: a, image: " "}]}}}
  - {POST: "{core}/pods", body: {metadata: {name: a}, spec: {hostNetwork: true, containers: [{name: a, image: IMAGE, ports: [{containerPort: 80, hostPort: 0}]}]}}, show: [/spec]}
- name: References to resources and sources of volumes get defaults
  steps:
  - POST: "{core}/pods"
    show: [/spec]
    body:
      metadata: {name: a}
      spec:
        containers: [{name: a, image: a, env: [{name: A, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}], livenessProbe: {httpGet: {port: 80, httpHeaders: [{name: A}]}}}]
        volumes:
        - {name: a, ephemeral: {volumeClaimTemplate: {spec: "{claim.spec}"}}}
        - {name: b, azureDisk: {diskName: a, diskURI: "https://disk.invalid/a"}}
  - {POST: "{core}/persistentvolumeclaims", body: "{claim}", with: {spec: {dataSource: {kind: PersistentVolumeClaim, name: b}}}, show: [/spec]}
- name: Only a Job without labels gets the generated ones
  steps:
  - {POST: "{jobs}", body: "{job}", show: [/metadata/labels]}
  - {POST: "{jobs}", body: "{job}", with: {metadata: {name: b, labels: {app: a}}, spec: {podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}}}, show: [/metadata/labels, /spec]}
- name: The placement of a Job can change while it is suspended
  steps:
  - {POST: "{jobs}", body: "{job}", with: {spec: {suspend: true}}, show: []}
  - {MERGE: "{jobs}/a", body: {spec: {template: {spec: {hostname: b}}}}, show: []}
  - {MERGE: "{jobs}/a", body: {spec: {suspend: false, template: {metadata: {labels: {b: c}}, spec: {nodeSelector: {zone: a}}}}}, show: [/spec]}
  - {MERGE: "{jobs}/a", body: {spec: {template: {spec: {nodeSelector: {zone: b}}}}}, show: []}
- name: The placement of a Pod can change while it has a scheduling gate
  steps:
  - {POST: "{core}/pods", body: {metadata: {name: a}, spec: {schedulingGates: [{name: a}], containers: ["{main}"]}}, show: []}
  - {MERGE: "{core}/pods/a", body: {spec: {schedulingGates: null, nodeSelector: {zone: a}}}, show: [/spec]}
  - {MERGE: "{core}/pods/a", body: {spec: {nodeSelector: {rack: a}}}, show: []}
- name: A load balancer gets a port for health checks, and loses its fields with its type
  steps:
  - {PUT: "{core}/services/a", body: {metadata: {name: a}, spec: {type: LoadBalancer, externalTrafficPolicy: Local, ports: [{port: 80}]}}, as: a, show: []}
  - {POST: "{core}/services", body: {metadata: {name: b}, spec: {type: NodePort, ports: [{port: 80, nodePort: "{a.spec.healthCheckNodePort}"}]}}, show: []}
  - {MERGE: "{core}/services/a/status", body: {status: {loadBalancer: {ingress: [{ip: 192.0.2.1}]}}}, show: [/status]}
  - {MERGE: "{core}/services/a", body: {spec: {type: ClusterIP}}, show: [/status, /spec/ports, /spec/healthCheckNodePort, /spec/externalTrafficPolicy, /spec/allocateLoadBalancerNodePorts]}
  - {MERGE: "{core}/services/a", body: {spec: {type: ExternalName, externalName: a.invalid}}, show: [/spec]}
- name: A headless Service without a selector may have a single stack
  steps: [{POST: "{core}/services", body: {metadata: {name: a}, spec: {clusterIP: None, ipFamilyPolicy: SingleStack}}, show: [/spec]}]
- name: Base64 may have line breaks and stray bits
  steps: [{POST: "{core}/secrets", body: {metadata: {name: a}, data: {a: "YWJj\nZA==\n", b: YR==}}}]
- name: Fields that a server always writes are present
  steps:
  - {POST: "/apis/networking.k8s.io/v1/namespaces/{ns}/networkpolicies", body: {metadata: {name: a}, spec: {}}, show: [/spec]}
  - {POST: "/apis/discovery.k8s.io/v1/namespaces/{ns}/endpointslices", body: {metadata: {name: a}, addressType: IPv4, endpoints: [{addresses: [192.0.2.1]}]}, show: [/endpoints]}
  - {POST: "/apis/scheduling.k8s.io/v1/priorityclasses?dryRun=All", body: {metadata: {name: a}}, show: [/value]}
  - {POST: "{core}/limitranges", body: {metadata: {name: a}, spec: {limits: [{type: Container, min: {cpu: 1}}]}}, show: [/spec]}
- name: Budgets and Events may have any name, and a timed Event any namespace
  steps:
  - {POST: "/apis/policy/v1/namespaces/{ns}/poddisruptionbudgets", body: {metadata: {name: A_b}, spec: {minAvailable: 1}}, show: [/spec]}
  - {POST: "{core}/events", body: {metadata: {name: "system:a.1"}, involvedObject: {namespace: other}, eventTime: "2020-01-01T00:00:00.000000Z", reportingComponent: a, reportingInstance: a, action: A, reason: A}, show: []}
- name: The kinds of flow control get their defaults
  steps:
  - {POST: "{flow}/flowschemas?dryRun=All", body: {metadata: {name: a}, spec: {priorityLevelConfiguration: {name: a}, rules: [{subjects: [{kind: User, user: {name: a}}], resourceRules: [{verbs: [get], apiGroups: [""], resources: [nodes], clusterScope: true}]}]}}}
  - {POST: "{flow}/prioritylevelconfigurations?dryRun=All", body: {metadata: {name: a}, spec: {type: Limited, limited: {limitResponse: {type: Queue, queuing: {}}}}}}
  - {POST: "{flow}/flowschemas?dryRun=All", body: {metadata: {name: a}, spec: {priorityLevelConfiguration: {name: a}}}, accept: "application/json;as=Table;v=v1;g=meta.k8s.io", show: [/rows/0/cells/1, /rows/0/cells/2, /rows/0/cells/3, /rows/0/cells/5]}
  - {POST: "{flow}/prioritylevelconfigurations?dryRun=All", body: {metadata: {name: a}, spec: {type: Limited, limited: {limitResponse: {type: Queue, queuing: {}}}}}, accept: "application/json;as=Table;v=v1;g=meta.k8s.io", show: [/rows/0/cells/2, /rows/0/cells/4]}
- name: A definition may name any conversion webhook
  steps:
  - {POST: "{crds}?dryRun=All", body: "{crd}", with: {spec: {conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: {caBundle: "", service: {namespace: a, name: a}}}}}}, show: [/spec]}
- name: A definition loses unknown and empty keywords, and keeps an unreadable column
  steps:
  - POST: "{crds}?dryRun=All&fieldValidation=Ignore"
    body: "{crd}"
    with: {spec: {versions: [{name: v1, storage: true, additionalPrinterColumns: [{name: A, type: string, priority: 0, jsonPath: ".a["}], schema: {openAPIV3Schema: {type: object, required: [], properties: {a: {type: integer, deprecated: true, nullable: false, description: "", minimum: 0, default: 0}}}}}]}}
    show: [/spec]
- name: A keyword of the wrong type is refused
  left_out: both servers refuse the request, but the embedded API responds with 422 instead of 400
  steps:
  - {POST: "{crds}", body: "{crd}", with: {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: integer, minimum: "1"}}}}}]}}, show: []}
- name: Loose schemas keep their values, and drop nulls
  steps:
  - POST: "{things}"
    body: {apiVersion: acceptance.example.com/v1, kind: Thing, metadata: {name: a}, spec: {labels: {a: null}, any: null, open: [{a: b}], mixed: {a: b, c: 1}, closed: {}, port: 1, size: 1, choice: {a: 1}, inner: "{thing}"}}
    show: [/spec]
  - {GET: "{things}/a", accept: "application/json;as=Table;v=v1;g=meta.k8s.io", show: [/rows/0/cells]}
  - {MERGE: "{things}/a", body: {spec: {closed: {a: 1}}}, show: []}
  - {MERGE: "{things}/a", body: {spec: {choice: {a: 0}}}, show: []}
- name: An applied custom resource may not have a null
  left_out: the embedded API drops the null, as both servers do in a creation. Scenarios and `run -f` apply manifests that may have empty keys
  steps: [{APPLY: "{things}/a?fieldManager=m", body: {apiVersion: acceptance.example.com/v1, kind: Thing, metadata: {name: a}, spec: {labels: null}}, show: []}]
- name: Patterns have the syntax of Go
  steps:
  - {POST: "{things}", body: "{thing}", with: {spec: {word: "é{}"}}, show: []}
  - {POST: "{things}", body: "{thing}", with: {spec: {word: "a-b{}"}}, show: [/spec]}
- name: Rules see reserved words, old values in atomic maps, and no nulls
  steps:
  - {POST: "{things}", body: {apiVersion: acceptance.example.com/v1, kind: Thing, metadata: {name: a}, spec: {ref: {namespace: a, note: null}}}, show: [/spec]}
  - {MERGE: "{things}/a", body: {spec: {ref: {namespace: b}}}, show: []}
- name: Rules use the libraries for formats, sets and networks
  steps:
  - {POST: "{things}", body: "{thing}", with: {spec: {label: a, set: [2, 1], network: 192.0.2.0/24}}, show: [/spec]}
  - {MERGE: "{things}/a", body: {spec: {label: A}}, show: []}
  - {MERGE: "{things}/a", body: {spec: {set: [1, 3]}}, show: []}
  - {MERGE: "{things}/a", body: {spec: {network: 192.0.2.1/24}}, show: []}
