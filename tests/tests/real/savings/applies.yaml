# Families of applies. A variant adds its fields to `base`. The host must skip the repetition of a variant under `skipped`.
config:
  base: {apiVersion: v1, kind: ConfigMap}
  skipped:
    - {}
    - data: {a: one}
    - data: {a: two}
    - data: {a: one, b: ""}
    - metadata: {finalizers: [example.com/a, example.com/b]}
    - metadata: {finalizers: [example.com/b, example.com/a]}
    - metadata: {ownerReferences: [{apiVersion: v1, kind: Pod, name: a, uid: a}]}
    - metadata: {ownerReferences: [{apiVersion: v1, kind: Pod, name: a, uid: a, controller: true}]}
  doubtful:
    - data: {}
    - data: null
    - {data: {a: one}, metadata: {labels: {}}}
    - {data: {a: one}, metadata: {finalizers: []}}
secret:
  base: {apiVersion: v1, kind: Secret}
  skipped:
    - data: {a: b25l}
    - stringData: {a: one}
    - stringData: {a: two}
    - stringData: {a: one, b: two}
    - {stringData: {a: one}, type: Opaque}
  doubtful:
    - {data: {a: b25l}, stringData: {a: two}}
    - stringData: {a: ""}
service:
  base: {apiVersion: v1, kind: Service, spec: {ports: [{name: a, port: 80}]}}
  skipped:
    - {}
    - spec: {selector: {app: web}}
    - spec: {selector: {app: web, tier: front}}
    - spec: {ports: [{name: a, port: 80, protocol: TCP, targetPort: 80}]}
    - spec: {ports: [{name: a, port: 80}, {name: b, port: 80, protocol: UDP}]}
    - spec: {type: NodePort, publishNotReadyAddresses: false}
  doubtful:
    - spec: {selector: {}}
    - spec: {clusterIP: ""}
deployment:
  base: &deployment
    apiVersion: apps/v1
    kind: Deployment
    spec:
      selector: {matchLabels: {app: web}}
      template: {metadata: {labels: {app: web}}, spec: {containers: [{name: a, image: web}]}}
  skipped:
    - {}
    - spec: {replicas: 1}
    - spec: {replicas: 0}
    - {metadata: {creationTimestamp: null}, spec: {strategy: {}, template: {metadata: {creationTimestamp: null}}}, status: {}}
    - spec: {strategy: {type: RollingUpdate}}
    - spec: {paused: false, minReadySeconds: 0, template: {spec: {hostIPC: false, hostNetwork: false, hostPID: false}}}
    - spec: {template: {spec: {automountServiceAccountToken: false}}}
    - spec: {template: {spec: {containers: [{name: a, image: web, args: [a, b]}, {name: b, image: web}]}}}
    - spec: {template: {spec: {containers: [{name: b, image: web}, {name: a, image: web, args: [a, b]}]}}}
    - spec: {template: {spec: {containers: [{name: a, image: web, args: [a]}, {name: b, image: web}]}}}
    - spec: {template: {spec: {containers: [{name: a, image: web, resources: {limits: {cpu: 0.5, memory: 1024Mi}}}]}}}
    - spec: {template: {spec: {containers: [{name: a, image: web, resources: {limits: {cpu: 500m, memory: 1Gi}}}]}}}
    - spec: {template: {spec: {containers: [{name: a, image: web, resources: {limits: {cpu: 500m, memory: "1073741824"}}}]}}}
    - spec:
        template:
          spec:
            volumes: [{name: a, persistentVolumeClaim: {claimName: a, readOnly: false}}, {name: b, emptyDir: {}}]
            containers:
              - name: a
                image: web
                env: [{name: A, value: ""}, {name: B, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
                volumeMounts: [{name: a, mountPath: /a, readOnly: false, subPath: ""}]
                livenessProbe: &probe {httpGet: {port: 80}, initialDelaySeconds: 0}
                readinessProbe: *probe
                startupProbe: *probe
  doubtful:
    - spec: {replicas: null}
    - spec: {template: {spec: {automountServiceAccountToken: null}}}
    - spec: {template: {spec: {containers: [{name: a, image: web, args: [], env: []}]}}}
    - spec: {template: {metadata: {annotations: {}}}}
deployment-status:
  base: {apiVersion: apps/v1, kind: Deployment}
  created: *deployment
  subresource: status
  skipped:
    - status: {replicas: 1}
    - status: {replicas: 1, conditions: [{type: A, status: "True"}]}
    - status: {conditions: [{type: B, status: "True", lastTransitionTime: "2026-01-01T00:00:00Z"}]}
    - status: {conditions: [{type: B, status: "True", message: ""}]}
  doubtful:
    - status: {}
    - status: {replicas: 0}
    - {status: {replicas: 1}, metadata: {annotations: {a: one}}}
stateful:
  base: {<<: *deployment, kind: StatefulSet}
  skipped:
    - {}
  doubtful:
    - spec: {volumeClaimTemplates: [{metadata: {name: a}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}
# For these fields, a zero differs from an absent value. An apply of null owns the same fields as an apply of zero.
zeros:
  base: {apiVersion: batch/v1, kind: CronJob, spec: {schedule: "@daily", jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}}}}
  skipped:
    - spec: {jobTemplate: {spec: {suspend: false}}}
    - spec: {jobTemplate: {spec: {template: {spec: {securityContext: {runAsUser: 0}}}}}}
    - spec: {jobTemplate: {spec: {template: {spec: {volumes: [{name: a, ephemeral: {volumeClaimTemplate: {spec: &claim {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}}]}}}}}
  doubtful:
    - spec: {jobTemplate: {spec: {suspend: null}}}
    - spec: {jobTemplate: {spec: {template: {spec: {securityContext: {runAsUser: null}}}}}}
    - spec: {jobTemplate: {spec: {template: {spec: {volumes: [{name: a, ephemeral: {volumeClaimTemplate: {spec: {<<: *claim, storageClassName: null}}}}]}}}}}
binding:
  base: {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, roleRef: {kind: Role, name: a}}
  skipped:
    - subjects: [{kind: User, name: a}]
    - subjects: [{kind: User, name: a}, {kind: ServiceAccount, name: b}]
namespace:
  base: {apiVersion: v1, kind: Namespace}
  skipped:
    - metadata: {labels: {a: one}}
  doubtful:
    - {}
site:
  base: {apiVersion: savings.example/v1, kind: Site}
  skipped:
    - spec: {text: one}
    - spec: {text: one, optional: null}
    - spec: {args: []}
    - spec: {args: [a, b]}
    - spec: {tags: [a]}
    - spec: {tags: [a, b]}
    - spec: {tags: [b, a]}
    - spec: {free: {}}
    - spec: {free: {a: {b: 1, c: [1]}}}
    - spec: {free: {a: {b: 1}}}
    - spec: {scale: {size: 1}}
    - spec: {selector: {}}
    - spec: {selector: {matchLabels: {a: one}}}
    - spec: {ports: [{port: 1}]}
    - spec: {ports: [{port: 1, protocol: TCP}]}
    - spec: {ports: [{port: 1, protocol: UDP}]}
    - spec: {ports: [{port: 2, name: b}, {port: 1}]}
    - spec: {routes: [{path: a, weight: 2}]}
    - metadata: {labels: {a: one}, ownerReferences: [{apiVersion: v1, kind: Pod, name: a, uid: a}]}
  doubtful:
    - {}
    - spec: {}
    - spec: {scale: {}}
    - spec: {ports: []}
    - spec: {routes: [{path: a}]}
    - metadata: {labels: {}}
    - {spec: {text: one}, status: {text: one}}
    - {spec: {text: one}, metadata: {creationTimestamp: null}}
site-status:
  base: {apiVersion: savings.example/v1, kind: Site}
  created: {spec: {text: one}}
  subresource: status
  skipped:
    - status: {text: one}
    - status: {text: one, ready: false, message: null}
    - status: {conditions: [{type: A, status: "True"}]}
    - status: {conditions: [{type: B, status: "True"}, {type: A, status: "True"}]}
  doubtful:
    - {}
    - status: {}
    - {status: {text: one}, spec: {text: two}}
