topic: Validation of built-in kinds
let:
  pods: /api/v1/namespaces/{ns}/pods
  deps: /apis/apps/v1/namespaces/{ns}/deployments
  svcs: /api/v1/namespaces/{ns}/services
  pod: {apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {tolerations: [{operator: Exists}], containers: [{name: main, image: "nginx:1"}]}}
  dep: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {replicas: 1, selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: "nginx:1"}]}}}}
cases:
- name: A Pod without containers is refused
  steps:
  - {POST: "{pods}", body: "{pod}", with: {spec: {containers: null}}}
  - {POST: "{pods}", body: "{pod}", with: {spec: {containers: []}}}
- name: A container without a name or image is refused
  steps: [{POST: "{pods}", body: "{pod}", with: {spec: {containers: [{}]}}}]
- name: Containers with the same name are refused
  steps: [{POST: "{pods}", body: "{pod}", with: {spec: {containers: [{name: a, image: x}, {name: a, image: z}]}}}]
- name: A container with a malformed name is refused
  steps: [{POST: "{pods}", body: "{pod}", with: {spec: {containers: [{name: A_B, image: x}]}}}]
- name: An unknown restart policy or pull policy is refused
  steps: [{POST: "{pods}", body: "{pod}", with: {spec: {restartPolicy: Sometimes, dnsPolicy: Odd, containers: [{name: a, image: x, imagePullPolicy: Maybe}]}}}]
- name: A port out of range is refused
  left_out: both servers refuse the request. The embedded API reports port 0 as out of range. A real server reports it as missing. The embedded API does not check port names
  steps: [{POST: "{pods}", body: "{pod}", with: {spec: {containers: [{name: a, image: x, ports: [{containerPort: 70000}, {containerPort: 0, protocol: ODD, name: Bad_Name}]}]}}}]
- name: A mount without its volume is refused
  steps: [{POST: "{pods}", body: "{pod}", with: {spec: {containers: [{name: a, image: x, volumeMounts: [{name: none, mountPath: /x}]}]}}}]
- name: A volume with two sources is refused
  left_out: both servers refuse the request, but the embedded API reports the volume instead of its second source, and also reports the duplicate
  steps: [{POST: "{pods}", body: "{pod}", with: {spec: {volumes: [{name: v, emptyDir: {}, configMap: {name: x}}, {name: v, emptyDir: {}}]}}}]
- name: A resource request above its limit is refused
  steps: [{POST: "{pods}", body: "{pod}", with: {spec: {containers: [{name: a, image: x, resources: {requests: {cpu: "2"}, limits: {cpu: "1"}}}]}}}]
- name: A malformed quantity is refused
  steps: [{POST: "{pods}", body: "{pod}", with: {spec: {containers: [{name: a, image: x, resources: {requests: {cpu: lots}}}]}}}]
- name: An environment variable with a malformed name or two sources is refused
  left_out: the embedded API does not refuse an empty source
  steps: [{POST: "{pods}", body: "{pod}", with: {spec: {containers: [{name: a, image: x, env: [{name: "a=b", value: v}, {name: C, value: v, valueFrom: {fieldRef: {fieldPath: metadata.name}}}, {name: D, valueFrom: {}}]}]}}}]
- name: A probe without a handler is refused
  steps: [{POST: "{pods}", body: "{pod}", with: {spec: {containers: [{name: a, image: x, livenessProbe: {}, readinessProbe: {httpGet: {port: 0}, periodSeconds: -1}}]}}}]
- name: A deadline of zero is refused, but a negative grace period causes no error
  steps: [{POST: "{pods}", body: "{pod}", with: {spec: {terminationGracePeriodSeconds: -1, activeDeadlineSeconds: 0}}}]
- name: A malformed node name, host name or service account is refused
  steps: [{POST: "{pods}", body: "{pod}", with: {spec: {nodeName: A_B, hostname: A.B, subdomain: "-", serviceAccountName: A_B}}}]
- name: A malformed toleration is refused
  steps: [{POST: "{pods}", body: "{pod}", with: {spec: {tolerations: [{key: "a b", operator: Odd, effect: Sometimes}]}}}]
- name: A Deployment without a selector or template is refused
  steps:
  - {POST: "{deps}", body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {}}}
  - {POST: "{deps}", body: "{dep}", with: {spec: {selector: null}}}
  - {POST: "{deps}", body: "{dep}", with: {spec: {selector: {matchLabels: null}}}}
- name: A Deployment whose selector does not match its template is refused
  steps: [{POST: "{deps}", body: "{dep}", with: {spec: {selector: {matchLabels: {app: b}}}}}]
- name: A Deployment with a malformed selector is refused
  left_out: both servers refuse the request. The embedded API reports that the selector does not match. A real server reports that the whole selector is invalid
  steps: [{POST: "{deps}", body: "{dep}", with: {spec: {selector: {matchLabels: {"a b": c}, matchExpressions: [{key: x, operator: In}, {key: z, operator: Odd, values: [a]}]}}}}]
- name: A Deployment with negative numbers is refused
  steps: [{POST: "{deps}", body: "{dep}", with: {spec: {replicas: -1, minReadySeconds: -1, revisionHistoryLimit: -1, progressDeadlineSeconds: -1}}}]
- name: A Deployment with an invalid strategy is refused
  left_out: the embedded API does not check the limits of a rolling update, and reports an unknown strategy at its type field
  steps:
  - {POST: "{deps}", body: "{dep}", with: {spec: {strategy: {type: Odd}}}}
  - {POST: "{deps}", body: "{dep}", with: {spec: {strategy: {type: Recreate, rollingUpdate: {maxSurge: 1}}}}}
  - {POST: "{deps}", body: "{dep}", with: {spec: {strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 0}}}}}
  - {POST: "{deps}", body: "{dep}", with: {spec: {strategy: {rollingUpdate: {maxSurge: abc, maxUnavailable: "200%"}}}}}
- name: A Deployment with a restart policy other than Always is refused
  steps: [{POST: "{deps}", body: "{dep}", with: {spec: {template: {spec: {restartPolicy: Never}}}}}]
- name: The selector of a Deployment cannot change
  steps:
  - {POST: "{deps}", body: "{dep}"}
  - {MERGE: "{deps}/a", body: {spec: {selector: {matchLabels: {app: b}}, template: {metadata: {labels: {app: b}}}}}}
- name: A Service without ports is refused
  steps:
  - {POST: "{svcs}", body: {metadata: {name: a}, spec: {}}}
- name: A Service with malformed ports is refused
  left_out: both servers refuse the request. The embedded API shows the port with its JSON field names. A real server uses the Go field names
  steps:
  - {POST: "{svcs}", body: {metadata: {name: a}, spec: {clusterIP: None, ports: [{port: 0}, {port: 70000, protocol: ODD}]}}}
  - {POST: "{svcs}", body: {metadata: {name: a}, spec: {clusterIP: None, ports: [{port: 80, name: a}, {port: 80, name: b}, {port: 81, name: a}]}}}
- name: A Service with an invalid type or affinity is refused
  steps: [{POST: "{svcs}", body: {metadata: {name: a}, spec: {clusterIP: None, type: Odd, sessionAffinity: Odd, ports: [{port: 80}]}}}]
- name: An ExternalName Service needs an external name
  steps: [{POST: "{svcs}", body: {metadata: {name: a}, spec: {type: ExternalName}}}]
- name: A StatefulSet and a DaemonSet without selectors are refused
  steps:
  - {POST: "/apis/apps/v1/namespaces/{ns}/statefulsets", body: {metadata: {name: a}, spec: {template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: x}]}}}}}
  - {POST: "/apis/apps/v1/namespaces/{ns}/daemonsets", body: {metadata: {name: a}, spec: {template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: x}]}}}}}
- name: A Job whose pods always restart is refused
  steps: [{POST: "/apis/batch/v1/namespaces/{ns}/jobs", body: {metadata: {name: a}, spec: {template: {spec: {containers: [{name: main, image: x}]}}}}}]
- name: A CronJob with a malformed schedule is refused
  steps: [{POST: "/apis/batch/v1/namespaces/{ns}/cronjobs", body: {metadata: {name: a}, spec: {schedule: often, jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: x}]}}}}}}}]
- name: A RoleBinding without a role or with malformed subjects is refused
  steps:
  - {POST: "/apis/rbac.authorization.k8s.io/v1/namespaces/{ns}/rolebindings", body: {metadata: {name: a}, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Odd, name: ""}, subjects: [{kind: ServiceAccount, name: x}, {kind: Odd, name: x}]}}
- name: An Ingress without rules, without a pathType or with a relative path is refused
  steps:
  - {POST: "/apis/networking.k8s.io/v1/namespaces/{ns}/ingresses", body: {metadata: {name: a}, spec: {}}}
  - {POST: "/apis/networking.k8s.io/v1/namespaces/{ns}/ingresses", body: {metadata: {name: a}, spec: {rules: [{http: {paths: [{path: x, backend: {service: {name: a, port: {number: 80}}}}]}}]}}}
  - {POST: "/apis/networking.k8s.io/v1/namespaces/{ns}/ingresses", body: {metadata: {name: a}, spec: {rules: [{http: {paths: [{path: x, pathType: Prefix, backend: {service: {name: a, port: {number: 80}}}}]}}]}}}
- name: A PersistentVolumeClaim without access modes or size is refused
  steps: [{POST: "/api/v1/namespaces/{ns}/persistentvolumeclaims", body: {metadata: {name: a}, spec: {}}}]
- name: A PodDisruptionBudget with both minAvailable and maxUnavailable is refused
  left_out: both servers refuse the request. The embedded API shows the budget with its JSON field names. A real server uses the Go field names
  steps: [{POST: "/apis/policy/v1/namespaces/{ns}/poddisruptionbudgets", body: {metadata: {name: a}, spec: {minAvailable: 1, maxUnavailable: 1, selector: {matchLabels: {app: a}}}}}]
- name: A HorizontalPodAutoscaler with invalid numbers is refused
  left_out: the embedded API does not refuse a target without a group
  steps: [{POST: "/apis/autoscaling/v2/namespaces/{ns}/horizontalpodautoscalers", body: {metadata: {name: a}, spec: {minReplicas: 5, maxReplicas: 3, scaleTargetRef: {kind: Deployment, name: a}}}}]
- name: Two volumes with the same name are refused
  steps: [{POST: "{pods}", body: "{pod}", with: {spec: {volumes: [{name: v, emptyDir: {}}, {name: v, emptyDir: {}}]}}}]
