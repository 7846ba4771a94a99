topic: Create, read, replace, delete
let:
  cms: /api/v1/namespaces/{ns}/configmaps
  secrets: /api/v1/namespaces/{ns}/secrets
  cm: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {k: v}}
cases:
- name: A ConfigMap is created, read and deleted
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {GET: "{cms}/a"}
  - {DELETE: "{cms}/a"}
  - {GET: "{cms}/a"}
- name: Creating an existing object is refused as AlreadyExists
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {POST: "{cms}", body: "{cm}"}
- name: A replaced object keeps its uid and creation time and gets a new version
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {PUT: "{cms}/a", body: "{cm}", with: {data: {k: w}}}
  - {GET: "{cms}/a"}
- name: Replacing an object with itself changes nothing
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {PUT: "{cms}/a", body: "{x}"}
- name: Replacing with a stale resource version is a conflict
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {PUT: "{cms}/a", body: "{x}", with: {data: {k: w}}}
  - {PUT: "{cms}/a", body: "{x}", with: {data: {k: z}}}
- name: Replacing a missing object is refused as NotFound
  steps:
  - {PUT: "{cms}/a", body: "{cm}"}
- name: Replacing a missing object with a resource version is refused
  steps:
  - {PUT: "{cms}/a", body: "{cm}", with: {metadata: {resourceVersion: "1"}}}
- name: A replacement with a different uid is a conflict
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {PUT: "{cms}/a", body: "{cm}", with: {metadata: {uid: 00000000-0000-0000-0000-000000000001}}}
- name: A replacement with a mismatched name is refused
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {PUT: "{cms}/a", body: "{cm}", with: {metadata: {name: b}}}
- name: A replacement with a mismatched namespace is refused
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {PUT: "{cms}/a", body: "{cm}", with: {metadata: {namespace: elsewhere}}}
- name: A replacement without a name is refused
  steps:
  - {POST: "{cms}", body: "{cm}", as: x}
  - {PUT: "{cms}/a", body: {apiVersion: v1, kind: ConfigMap, data: {k: w}}}
- name: An object in a namespace that does not exist is refused
  steps:
  - {POST: /api/v1/namespaces/nowhere/configmaps, body: "{cm}"}
- name: An object with a mismatched namespace is refused
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {namespace: elsewhere}}}
- name: An object without a name is refused
  steps:
  - {POST: "{cms}", body: {apiVersion: v1, kind: ConfigMap, data: {k: w}}}
- name: A new object with a resource version is refused
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {resourceVersion: "5"}}}
- name: Server-set fields in a new ConfigMap are ignored, except for the generation
  steps:
  - POST: "{cms}"
    body: "{cm}"
    with: {metadata: {uid: 00000000-0000-0000-0000-000000000001, creationTimestamp: "2020-01-01T00:00:00Z", deletionTimestamp: "2020-01-01T00:00:00Z", deletionGracePeriodSeconds: 5, generation: 9, selfLink: /x}}
- name: A name is generated from generateName
  steps:
  - {POST: "{cms}", body: {metadata: {generateName: my-}}, as: x}
  - {GET: "{cms}/{x.metadata.name}"}
- name: A name takes precedence over generateName
  steps:
  - {POST: "{cms}", body: {metadata: {generateName: my-, name: mine}}}
- name: An invalid generateName is refused
  steps:
  - {POST: "{cms}", body: {metadata: {generateName: My_}}, show: [/code, /reason, /details/causes/0, /details/causes/1/field, /details/causes/2]}
- name: A name that is not a DNS subdomain is refused
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {name: Not_A_Name}}}
- name: Deleting a missing object is refused as NotFound
  steps:
  - {DELETE: "{cms}/a"}
- name: Reading a missing object is refused as NotFound
  steps:
  - {GET: "{cms}/a"}
  - GET: /apis/apps/v1/namespaces/{ns}/deployments/a
- name: An unknown group, version or resource is not found
  steps:
  - {GET: /apis/nothing.example.com/v1/things}
  - {GET: /apis/apps/v9/deployments}
  - {GET: /apis/apps/v1/things}
- name: The stringData of a Secret is encoded and not returned
  steps:
  - {POST: "{secrets}", body: {apiVersion: v1, kind: Secret, metadata: {name: a}, data: {x: AAEC}, stringData: {z: hello}}}
  - {GET: "{secrets}/a"}
- name: A Secret with invalid base64 data is refused
  steps:
  - {POST: "{secrets}", body: {apiVersion: v1, kind: Secret, metadata: {name: a}, data: {x: "not base64!"}}}
- name: A body may omit its kind and version
  steps:
  - {POST: "{cms}", body: {metadata: {name: a}}}
- name: A body with a mismatched kind is refused
  steps:
  - {POST: "{cms}", body: {apiVersion: v1, kind: Secret, metadata: {name: a}}}
- name: A body with a mismatched API version is refused
  steps:
  - {POST: "{cms}", body: {apiVersion: v2, kind: ConfigMap, metadata: {name: a}}}
- name: A body of an unknown kind is refused
  steps:
  - {POST: "{cms}", body: {apiVersion: v1, kind: Nothing, metadata: {name: a}}}
- name: An empty body is refused
  steps:
  - {POST: "{cms}"}
- name: Invalid JSON is refused
  steps:
  - {POST: "{cms}", raw: "{nonsense"}
- name: A body that is a list is refused
  steps:
  - {POST: "{cms}", raw: "[]"}
- name: A field of a wrong type is refused
  steps:
  - {POST: "{cms}", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {k: 1}}}
- name: A list in place of a map is refused
  steps:
  - {POST: "{cms}", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: []}}
- name: A body in YAML is accepted
  steps:
  - {POST: "{cms}", type: application/yaml, raw: "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\ndata:\n  k: v\n"}
- name: A body of an unknown media type is refused
  steps:
  - {POST: "{cms}", type: text/plain, raw: "hello"}
- name: An unsupported media type in Accept is refused
  steps:
  - {GET: "{cms}/a", accept: text/html}
- name: Only the metadata of an object or a list is returned on request
  steps:
  - {POST: "{cms}", body: "{cm}"}
  - {GET: "{cms}/a", accept: "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1"}
  - {GET: "{cms}?fieldSelector=metadata.name%3Da", accept: "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"}
- name: The data of an immutable ConfigMap cannot change, but its labels can
  steps:
  - {POST: "{cms}", body: "{cm}", with: {immutable: true}}
  - {PUT: "{cms}/a", body: "{cm}", with: {immutable: true, data: {k: w}}}
  - {PUT: "{cms}/a", body: "{cm}", with: {immutable: false}}
  - {PUT: "{cms}/a", body: "{cm}", with: {immutable: true, metadata: {labels: {a: b}}}}
- name: A ConfigMap holds binary data and text, but not under the same key
  steps:
  - {POST: "{cms}", body: "{cm}", with: {binaryData: {b: AAEC}}}
  - {POST: "{cms}", body: "{cm}", with: {metadata: {name: b}, binaryData: {k: AAEC}}}
- name: A key that is not a valid file name is refused
  steps:
  - {POST: "{cms}", body: "{cm}", with: {data: {"a/b": x, "..": z}}}
- name: The type of a Secret cannot change
  steps:
  - {POST: "{secrets}", body: {apiVersion: v1, kind: Secret, metadata: {name: a}}}
  - {PUT: "{secrets}/a", body: {apiVersion: v1, kind: Secret, metadata: {name: a}, type: other}}
- name: A Secret of a known type needs its keys
  steps:
  - {POST: "{secrets}", body: {apiVersion: v1, kind: Secret, metadata: {name: a}, type: kubernetes.io/tls}}
  - {POST: "{secrets}", body: {apiVersion: v1, kind: Secret, metadata: {name: b}, type: kubernetes.io/dockerconfigjson}}
  - {POST: "{secrets}", body: {apiVersion: v1, kind: Secret, metadata: {name: c}, type: kubernetes.io/basic-auth}}
- name: A Lease is created and renewed
  steps:
  - POST: /apis/coordination.k8s.io/v1/namespaces/{ns}/leases
    body: {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: a}, spec: {holderIdentity: me, leaseDurationSeconds: 15, acquireTime: "2020-01-01T00:00:00.000000Z", renewTime: "2020-01-01T00:00:01.500000Z"}}
    as: x
  - PUT: /apis/coordination.k8s.io/v1/namespaces/{ns}/leases/a
    body: "{x}"
    with: {spec: {holderIdentity: you, leaseTransitions: 1}}
- name: A Lease with a zero or negative duration is refused
  steps:
  - POST: /apis/coordination.k8s.io/v1/namespaces/{ns}/leases
    body: {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: a}, spec: {leaseDurationSeconds: 0, leaseTransitions: -1}}
- name: A Node is created and deleted
  steps:
  - {POST: /api/v1/nodes, body: {apiVersion: v1, kind: Node, metadata: {name: "{id}", labels: {zone: a}}, spec: {unschedulable: true}}}
  - {DELETE: "/api/v1/nodes/{id}"}
  - {GET: "/api/v1/nodes/{id}"}
- name: A Role and a RoleBinding are created
  steps:
  - POST: /apis/rbac.authorization.k8s.io/v1/namespaces/{ns}/roles
    body: {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: a}, rules: [{apiGroups: [""], resources: [pods], verbs: [get, list]}]}
  - POST: /apis/rbac.authorization.k8s.io/v1/namespaces/{ns}/rolebindings
    body: {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: a}, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: a}, subjects: [{kind: ServiceAccount, name: default, namespace: x}, {kind: User, name: jane}]}
- name: The role of a RoleBinding cannot change
  left_out: both servers refuse the request. The embedded API shows the role with its JSON field names. A real server uses the Go field names
  steps:
  - POST: /apis/rbac.authorization.k8s.io/v1/namespaces/{ns}/rolebindings
    body: {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: a}, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}}
    as: x
  - PUT: /apis/rbac.authorization.k8s.io/v1/namespaces/{ns}/rolebindings/a
    body: "{x}"
    with: {roleRef: {name: edit}}
- name: A Role without verbs is refused
  steps:
  - POST: /apis/rbac.authorization.k8s.io/v1/namespaces/{ns}/roles
    body: {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: a}, rules: [{apiGroups: [""], resources: [pods]}, {verbs: [get], nonResourceURLs: [/x]}]}
- name: Replacing a missing ClusterRole creates it
  steps:
  - PUT: /apis/rbac.authorization.k8s.io/v1/clusterroles/{id}
    body: {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: "{id}"}, rules: [{nonResourceURLs: [/x], verbs: [get]}]}
- name: An Event is created in the core group and read in events.k8s.io
  steps:
  - POST: /api/v1/namespaces/{ns}/events
    body: {apiVersion: v1, kind: Event, metadata: {name: a}, involvedObject: {kind: ConfigMap, namespace: "{ns}", name: x, apiVersion: v1}, reason: Tested, message: hello, type: Normal, firstTimestamp: "2020-01-01T00:00:00Z", lastTimestamp: "2020-01-01T00:00:00Z", count: 1, source: {component: me}}
  - GET: /apis/events.k8s.io/v1/namespaces/{ns}/events/a
- name: An Event is created in events.k8s.io and read in the core group
  steps:
  - POST: /apis/events.k8s.io/v1/namespaces/{ns}/events
    body: {apiVersion: events.k8s.io/v1, kind: Event, metadata: {name: a}, regarding: {kind: ConfigMap, namespace: "{ns}", name: x, apiVersion: v1}, reason: Tested, note: hello, type: Warning, eventTime: "2020-01-01T00:00:00.000000Z", reportingController: me.example.com, reportingInstance: me-1, action: Testing}
  - GET: /api/v1/namespaces/{ns}/events/a
- name: An Event about another namespace is refused
  steps:
  - POST: /api/v1/namespaces/{ns}/events
    body: {apiVersion: v1, kind: Event, metadata: {name: a}, involvedObject: {kind: ConfigMap, namespace: other, name: x, apiVersion: v1}, reason: Tested, message: hello, type: Normal}
- name: An Event in events.k8s.io needs an eventTime, a controller, an instance and an action
  steps:
  - POST: /apis/events.k8s.io/v1/namespaces/{ns}/events
    body: {apiVersion: events.k8s.io/v1, kind: Event, metadata: {name: a}, regarding: {kind: ConfigMap, namespace: "{ns}", name: x}, reason: Tested, type: Normal}
  - POST: /apis/events.k8s.io/v1/namespaces/{ns}/events
    body: {apiVersion: events.k8s.io/v1, kind: Event, metadata: {name: a}, regarding: {kind: ConfigMap, namespace: "{ns}", name: x}, eventTime: "2020-01-01T00:00:00.000000Z", reason: Tested, type: Normal}
- name: A Deployment is created with its defaults
  steps:
  - POST: /apis/apps/v1/namespaces/{ns}/deployments
    body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: nginx, ports: [{containerPort: 80}], resources: {requests: {cpu: "0.5", memory: 1024Mi}}}]}}}}
  - GET: /apis/apps/v1/namespaces/{ns}/deployments/a
- name: A StatefulSet, a DaemonSet and a ReplicaSet are created with their defaults
  steps:
  - POST: /apis/apps/v1/namespaces/{ns}/statefulsets
    body: {metadata: {name: a}, spec: {serviceName: a, selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: "nginx:1"}]}}, volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}
  - POST: /apis/apps/v1/namespaces/{ns}/daemonsets
    body: {metadata: {name: a}, spec: {selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: "nginx:latest", env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]}]}}}}
  - POST: /apis/apps/v1/namespaces/{ns}/replicasets
    body: {metadata: {name: a}, spec: {selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: nginx, livenessProbe: {httpGet: {port: 80}}}]}}}}
- name: A Job and a CronJob are created with their defaults
  steps:
  - POST: /apis/batch/v1/namespaces/{ns}/jobs
    body: {metadata: {name: a}, spec: {manualSelector: true, selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {restartPolicy: Never, containers: [{name: main, image: nginx}]}}}}
  - POST: /apis/batch/v1/namespaces/{ns}/cronjobs
    body: {metadata: {name: a}, spec: {schedule: "*/5 * * * *", jobTemplate: {spec: {template: {spec: {restartPolicy: OnFailure, containers: [{name: main, image: nginx}]}}}}}}
- name: A Job gets a generated selector
  steps:
  - POST: /apis/batch/v1/namespaces/{ns}/jobs
    body: {metadata: {name: a}, spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: nginx}]}}}}
- name: A Pod is created with its defaults
  steps:
  - POST: /api/v1/namespaces/{ns}/pods
    body: {apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: main, image: nginx, resources: {limits: {cpu: "1", memory: 64Mi}}}]}}
- name: A Pod with several containers and volumes is created with its defaults
  steps:
  - POST: /api/v1/namespaces/{ns}/pods
    body:
      metadata: {name: a, labels: {app: a}}
      spec:
        restartPolicy: Never
        serviceAccountName: default
        initContainers: [{name: first, image: busybox, command: [sh]}]
        containers:
        - {name: main, image: nginx, volumeMounts: [{name: cm, mountPath: /cm}, {name: sec, mountPath: /sec, readOnly: true}], envFrom: [{configMapRef: {name: x}}], lifecycle: {preStop: {exec: {command: [sleep]}}}}
        - {name: side, image: "side@sha256:0123456789012345678901234567890123456789012345678901234567890123", readinessProbe: {tcpSocket: {port: http}, periodSeconds: 3}}
        volumes:
        - {name: cm, configMap: {name: x}}
        - {name: sec, secret: {secretName: z}}
        - {name: tmp, emptyDir: {}}
        - {name: all, projected: {sources: [{serviceAccountToken: {path: token}}, {downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}]}}]}}
- name: A headless Service is created with its defaults
  steps:
  - POST: /api/v1/namespaces/{ns}/services
    body: {apiVersion: v1, kind: Service, metadata: {name: a}, spec: {clusterIP: None, selector: {app: a}, ports: [{port: 80}]}}
  - GET: /api/v1/namespaces/{ns}/services/a
- name: An ExternalName Service is created
  steps:
  - POST: /api/v1/namespaces/{ns}/services
    body: {apiVersion: v1, kind: Service, metadata: {name: a}, spec: {type: ExternalName, externalName: example.com}}
- name: An Ingress is created with its defaults
  steps:
  - POST: /apis/networking.k8s.io/v1/namespaces/{ns}/ingresses
    body: {metadata: {name: a}, spec: {rules: [{host: example.com, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: a, port: {number: 80}}}}]}}]}}
- name: A NetworkPolicy is created with its defaults
  steps:
  - POST: /apis/networking.k8s.io/v1/namespaces/{ns}/networkpolicies
    body: {metadata: {name: a}, spec: {podSelector: {}, ingress: [{ports: [{port: 80}]}]}}
- name: A ServiceAccount, a LimitRange and a ResourceQuota are created
  steps:
  - POST: /api/v1/namespaces/{ns}/serviceaccounts
    body: {metadata: {name: a}, automountServiceAccountToken: false}
  - POST: /api/v1/namespaces/{ns}/limitranges
    body: {metadata: {name: a}, spec: {limits: [{type: Container, max: {cpu: "2"}}]}}
  - POST: /api/v1/namespaces/{ns}/resourcequotas
    body: {metadata: {name: a}, spec: {hard: {pods: "3", requests.cpu: 1500m}}}
- name: A PersistentVolumeClaim is created with its defaults
  left_out: the embedded API has no controller to remove the finalizer that protects claims in use
  steps:
  - POST: /api/v1/namespaces/{ns}/persistentvolumeclaims
    body: {metadata: {name: a}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
- name: A PodDisruptionBudget and a HorizontalPodAutoscaler are created
  steps:
  - POST: /apis/policy/v1/namespaces/{ns}/poddisruptionbudgets
    body: {metadata: {name: a}, spec: {minAvailable: 1, selector: {matchLabels: {app: a}}}}
  - POST: /apis/autoscaling/v2/namespaces/{ns}/horizontalpodautoscalers
    body: {metadata: {name: a}, spec: {maxReplicas: 3, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}}}
- name: A PriorityClass, a StorageClass and an IngressClass are created
  steps:
  - {POST: /apis/scheduling.k8s.io/v1/priorityclasses, body: {metadata: {name: "{id}"}, value: 5}}
  - {POST: /apis/storage.k8s.io/v1/storageclasses, body: {metadata: {name: "{id}"}, provisioner: example.com/x}}
  - {POST: /apis/networking.k8s.io/v1/ingressclasses, body: {metadata: {name: "{id}"}, spec: {controller: example.com/x}}}
- name: An APIService is validated and gets its defaults
  steps:
  - POST: /apis/apiregistration.k8s.io/v1/apiservices?dryRun=All
    body: {metadata: {name: v1.example.com}, spec: {group: example.com, version: v1, groupPriorityMinimum: 100, versionPriority: 100, service: {namespace: "{ns}", name: a}}}
  - POST: /apis/apiregistration.k8s.io/v1/apiservices?dryRun=All
    body: {metadata: {name: v1.example.com}, spec: {group: Example, version: V1, groupPriorityMinimum: 0, versionPriority: 1001, service: {port: 70000}}}
  - POST: /apis/apiregistration.k8s.io/v1/apiservices?dryRun=All
    body: {metadata: {name: v2.}, spec: {version: v2, groupPriorityMinimum: 100, versionPriority: 100, insecureSkipTLSVerify: true, caBundle: YQ==}}
  - POST: /apis/apiregistration.k8s.io/v1/apiservices?dryRun=All
    body: {metadata: {name: v1.example.com}, spec: {group: example.com, version: v1, groupPriorityMinimum: 100, versionPriority: 100, insecureSkipTLSVerify: true, caBundle: YQ==, service: {namespace: a, name: a}}}
- name: An unsupported method on a collection is refused
  steps:
  - {PUT: "{cms}", body: "{cm}"}
  - {MERGE: "{cms}", body: {}}
- name: An unsupported method on an object is refused
  steps:
  - {POST: "{cms}/a", body: "{cm}"}
- name: Creating a namespaced object without a namespace in the path is refused
  steps:
  - {POST: /api/v1/configmaps, body: "{cm}"}
- name: The namespace of a cluster-scoped object is ignored
  steps:
  - {POST: /api/v1/nodes, body: {apiVersion: v1, kind: Node, metadata: {name: "{id}", namespace: default}}}
- name: A numeric label in a body is refused
  steps:
  - {POST: "{cms}", body: "{cm}", with: {metadata: {labels: {a: 1}}}}
- name: A null map in a body is dropped, and a null value in a string map becomes an empty string
  steps:
  - {POST: "{cms}", raw: '{"metadata":{"name":"a","labels":null,"annotations":{"x":null}},"data":{"k":null,"l":"m"}}'}
- name: Empty maps and lists in a body are dropped
  steps:
  - {POST: "{cms}", body: {metadata: {name: a, labels: {}, annotations: {}, finalizers: [], ownerReferences: []}, data: {}, binaryData: {}}}
