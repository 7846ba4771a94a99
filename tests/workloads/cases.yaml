# Cases for the simulated and the real workload controllers. tests/tests/embedded/workloads/case.rs describes the steps.
# A Pod with `schedulerName: none` stays pending on both clusters.

ReplicaSet scales up and down:
  - {do: create ReplicaSet}
  - {do: patch ReplicaSet, spec: {replicas: 5}}
  - {do: patch ReplicaSet, spec: {replicas: 1}}
  - {do: patch ReplicaSet, spec: {replicas: 0}}

ReplicationController adopts, scales and orphans:
  - {do: create Pod}
  - {do: create ReplicationController, spec: {selector: {app: other}}, refused: does not match template}
  - {do: create ReplicationController}
  - {do: patch ReplicationController, spec: {replicas: 4}}
  - {do: orphan ReplicationController}

ReplicaSet replaces a deleted Pod:
  - {do: create ReplicaSet}
  - {do: delete Pod *, order: ["* deleted"]}

ReplicaSet replaces a failed Pod:
  - {do: create ReplicaSet, pod: {schedulerName: none}}
  - {do: status Pod *, with: {status: {phase: Failed}}}

ReplicaSet adopts a Pod:
  - {do: create Pod}
  - {do: create ReplicaSet}

ReplicaSet deletes an adopted excess Pod:
  - {do: create ReplicaSet}
  - {do: create Pod, spec: {schedulerName: none}, order: [web created, web deleted]}

ReplicaSet releases a relabeled Pod:
  - {do: create ReplicaSet}
  - {do: patch Pod *, with: {metadata: {labels: {app: debug}}}}

ReplicaSet keeps its Pods when the template changes:
  - {do: create ReplicaSet}
  - {do: patch ReplicaSet, image: v2, spec: {replicas: 4}}

ReplicaSet deletes pending Pods first:
  - {do: create ReplicaSet, pod: {schedulerName: none}}
  - {do: patch ReplicaSet, pod: {schedulerName: null}, spec: {replicas: 5}}
  - {do: patch ReplicaSet, spec: {replicas: 2}}

ReplicaSet honors the deletion cost:
  - {do: create Pod, with: {metadata: {annotations: {controller.kubernetes.io/pod-deletion-cost: "-1"}}}}
  - {do: create ReplicaSet}
  - {do: patch ReplicaSet, spec: {replicas: 2}}

ReplicaSet waits for minReadySeconds:
  - {do: create ReplicaSet, spec: {minReadySeconds: 3600}}
  - {do: patch ReplicaSet, spec: {minReadySeconds: 2}}

ReplicaSet orphans its Pods:
  - {do: create ReplicaSet}
  - {do: orphan ReplicaSet}

Deployment scales:
  - {do: create Deployment}
  - {do: patch Deployment, spec: {replicas: 6}}
  - {do: patch Deployment, spec: {replicas: 0}}
  - {do: patch Deployment, spec: {replicas: 2}}

Deployment starts without replicas:
  - {do: create Deployment, spec: {replicas: 0}}
  - {do: patch Deployment, image: v2}

Deployment surges one Pod at a time:
  - {do: create Deployment}
  - {do: patch Deployment, image: v2, order: [v2=1, v1=2, v2=2, v1=1, v2=3, v1=0]}

Deployment rolls without a surge:
  - {do: create Deployment, spec: {strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}}}
  - {do: patch Deployment, image: v2, order: [v2=0, v1=2, v2=1, v1=1, v2=2, v1=0, v2=3]}

Deployment surges all Pods at once:
  - {do: create Deployment, spec: {strategy: {rollingUpdate: {maxSurge: 100%, maxUnavailable: 0}}}}
  - {do: patch Deployment, image: v2, order: [v2=3, v1=0]}

Deployment rolls when both limits round to zero:
  - {do: create Deployment, spec: {strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1%}}}}
  - {do: patch Deployment, image: v2}

Deployment recreates:
  - {do: create Deployment, spec: {strategy: {type: Recreate}}}
  - {do: patch Deployment, image: v2, order: ["* deleted", "* deleted", "* deleted", "* created", "* created", "* created"]}

Deployment rolls back by template:
  - {do: create Deployment}
  - {do: patch Deployment, image: v2}
  - {do: patch Deployment, image: v1}

Deployment stops at its limits and rolls back:
  - {do: create Deployment, spec: {replicas: 10}}
  - {do: patch Deployment, image: v2, pod: {schedulerName: none}}
  - {do: patch Deployment, image: v1, pod: {schedulerName: null}}

Deployment rolls over a stuck rollout:
  - {do: create Deployment}
  - {do: patch Deployment, image: v2, pod: {schedulerName: none}}
  - {do: patch Deployment, image: v3, pod: {schedulerName: null}, order: [v2=0, v1=2]}

Deployment scales a rollout in proportion:
  - {do: create Deployment, spec: {replicas: 10, strategy: {rollingUpdate: {maxSurge: 3, maxUnavailable: 2}}}}
  - {do: patch Deployment, image: v2, pod: {schedulerName: none}}
  - {do: patch Deployment, spec: {replicas: 15}}

Deployment pauses and resumes:
  - {do: create Deployment}
  - {do: patch Deployment, image: v2, spec: {paused: true}}
  - {do: patch Deployment, spec: {replicas: 4}}
  - {do: patch Deployment, spec: {paused: false}}

Deployment starts paused:
  - {do: create Deployment, spec: {paused: true}}
  - {do: patch Deployment, spec: {paused: false}}

Deployment exceeds its progress deadline:
  - {do: create Deployment, pod: {schedulerName: none}, spec: {progressDeadlineSeconds: 2}}
  - {do: patch Deployment, pod: {schedulerName: null}}

Deployment limits its history:
  - {do: create Deployment, spec: {revisionHistoryLimit: 1}}
  - {do: patch Deployment, image: v2}
  - {do: patch Deployment, image: v3}

Deployment adopts its orphans:
  - {do: create Deployment}
  - {do: orphan Deployment}
  - {do: create Deployment}

Deployment is deleted in the foreground:
  - {do: create Deployment}
  - {do: delete-foreground Deployment}

Deployment cannot change its selector:
  - {do: create Deployment}
  - {do: patch Deployment, spec: {selector: {matchLabels: {app: x}}, template: {metadata: {labels: {app: x}}}}, refused: field is immutable}

Deployment needs a valid template:
  - {do: create Deployment, pod: {containers: []}, refused: Required value}

Quota of zero blocks a ReplicaSet until it is raised:
  - {do: create ResourceQuota, spec: {hard: {pods: "0"}}}
  - {do: create ReplicaSet}
  - {do: create Pod, refused: "exceeded quota: web, requested: pods=1, used: pods=0, limited: pods=0"}
  - {do: patch ResourceQuota, spec: {hard: {pods: "20"}}}

StatefulSet starts and stops in order:
  - {do: create StatefulSet, order: [web-0 ready, web-1 created, web-1 ready, web-2 created]}
  - {do: patch StatefulSet, spec: {replicas: 0}, order: [web-2 deleted, web-1 deleted, web-0 deleted]}

StatefulSet waits for its first Pod:
  - {do: create StatefulSet, pod: {schedulerName: none}}

StatefulSet starts in parallel:
  - {do: create StatefulSet, pod: {schedulerName: none}, spec: {podManagementPolicy: Parallel}}
  - {do: patch StatefulSet, spec: {replicas: 1}}

StatefulSet updates in reverse order:
  - {do: create StatefulSet}
  - {do: patch StatefulSet, image: v2, order: [web-2 deleted, web-2 ready, web-1 deleted, web-1 ready, web-0 deleted]}
  - {do: patch StatefulSet, image: v1}

StatefulSet honors its partition:
  - {do: create StatefulSet, spec: {updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 2}}}}
  - {do: patch StatefulSet, image: v2}
  - {do: delete Pod web-0, order: [web-0 deleted, web-0 ready]}
  - {do: patch StatefulSet, spec: {updateStrategy: {rollingUpdate: {partition: 0}}}}

StatefulSet updates on deletion:
  - {do: create StatefulSet, spec: {updateStrategy: {type: OnDelete}}}
  - {do: patch StatefulSet, image: v2}
  - {do: delete Pod web-1}

StatefulSet stays stuck until its Pod is deleted:
  - {do: create StatefulSet}
  - {do: patch StatefulSet, image: v2, pod: {schedulerName: none}}
  - {do: patch StatefulSet, image: v1, pod: {schedulerName: null}}
  - {do: delete Pod web-2}

StatefulSet starts at another ordinal:
  - {do: create StatefulSet, spec: {ordinals: {start: 5}}}
  - {do: patch StatefulSet, spec: {ordinals: {start: 6}}, order: [web-8 ready, web-5 deleted]}

StatefulSet limits its history:
  - {do: create StatefulSet, spec: {replicas: 1, revisionHistoryLimit: 0}}
  - {do: patch StatefulSet, image: v2}

StatefulSet retains its claims:
  - {do: create StatefulSet, spec: {volumeClaimTemplates: &claims [{metadata: {name: data}, spec: {storageClassName: $NS, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}
  - {do: patch StatefulSet, spec: {replicas: 1}}
  - {do: delete StatefulSet}

StatefulSet deletes its claims:
  - {do: create StatefulSet, spec: {volumeClaimTemplates: *claims, persistentVolumeClaimRetentionPolicy: {whenScaled: Delete, whenDeleted: Delete}}}
  - {do: patch StatefulSet, spec: {replicas: 2}}
  - {do: delete StatefulSet}

DaemonSet follows new Nodes:
  - {do: create DaemonSet}
  - {do: create Node $NS-a}
  - {do: create Node $NS-b}

DaemonSet follows the labels of Nodes:
  - {do: create Node $NS-a}
  - {do: create DaemonSet, pod: {nodeSelector: {disk: ssd}}}
  - {do: patch Node $NS-a, with: {metadata: {labels: {disk: ssd}}}}
  - {do: patch Node $NS-a, with: {metadata: {labels: {disk: null}}}}

DaemonSet honors node affinity:
  - {do: create Node $NS-a}
  - {do: create Node $NS-b, with: {metadata: {labels: {cores: "8"}}}}
  - {do: create DaemonSet, pod: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: cores, operator: Gt, values: ["4"]}]}]}}}}}

DaemonSet runs on a cordoned Node:
  - {do: create Node $NS-a, spec: {unschedulable: true}}
  - {do: create DaemonSet}

DaemonSet honors taints:
  - {do: create Node $NS-a}
  - {do: create DaemonSet, spec: {updateStrategy: {type: OnDelete}}}
  # A new NoSchedule taint does not wake the real controller, so the DaemonSet drops its toleration instead.
  - {do: patch DaemonSet, pod: {tolerations: null}}
  - {do: patch Node $NS-a, spec: {taints: [{key: other, effect: NoExecute}]}}

DaemonSet updates one Node at a time:
  - {do: create Node $NS-a}
  - {do: create Node $NS-b}
  - {do: create DaemonSet}
  - {do: patch DaemonSet, image: v2, order: ["* deleted", "* ready", "* deleted", "* ready"]}
  - {do: patch DaemonSet, image: v1}

DaemonSet surges:
  - {do: create Node $NS-a}
  - {do: create DaemonSet, spec: {updateStrategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}}}
  - {do: patch DaemonSet, image: v2, order: ["* ready", "* deleted"]}

DaemonSet updates on deletion:
  - {do: create Node $NS-a}
  - {do: create DaemonSet, spec: {updateStrategy: {type: OnDelete}}}
  - {do: patch DaemonSet, image: v2}
  - {do: delete Pod *}

Job completes:
  - {do: create Job}
  - {do: delete Job}

Job runs several completions:
  - {do: create Job, spec: {completions: 5, parallelism: 2}}

Job follows its parallelism:
  - {do: create Job, pod: {schedulerName: none}, spec: {completions: 5, parallelism: 2}}
  - {do: patch Job, spec: {parallelism: 9}}
  - {do: patch Job, spec: {parallelism: 1}}

Job ends its work queue after a success:
  - {do: create Job, pod: {schedulerName: none}, spec: {parallelism: 2}}
  - {do: status Pod *, with: {status: {phase: Succeeded}}}
  - {do: status Pod *, with: {status: {phase: Succeeded}}}

Job completes its indexes:
  - {do: create Job, spec: {completionMode: Indexed, completions: 4, parallelism: 2}}

Job retries up to its limit:
  - {do: create Job, pod: {schedulerName: none}, spec: {backoffLimit: 1}}
  - {do: status Pod *, with: {status: {phase: Failed}}}
  - {do: status Pod *, with: {status: {phase: Failed}}}

Job exceeds its deadline:
  - {do: create Job, pod: {schedulerName: none}}
  - {do: patch Job, spec: {activeDeadlineSeconds: 2}}

Job starts suspended:
  - {do: create Job, spec: {suspend: true}}
  - {do: patch Job, spec: {suspend: false}}

Job is suspended:
  - {do: create Job, pod: {schedulerName: none}}
  - {do: patch Job, spec: {suspend: true}}

Job expires:
  - {do: create Job}
  - {do: patch Job, spec: {ttlSecondsAfterFinished: 1}}

CronJob starts one Job:
  - {do: create CronJob, spec: {concurrencyPolicy: Forbid, jobTemplate: {spec: {template: {spec: {schedulerName: none}}}}}}
  - {do: delete CronJob}

Service follows its Pods:
  - {do: create Service}
  - {do: create Deployment}
  - {do: patch Deployment, spec: {replicas: 1}}
  - {do: delete Service}

Service follows its selector:
  - {do: create ReplicaSet}
  - {do: create Service}
  - {do: patch Service, spec: {selector: {app: other}}}

Service resolves a named port:
  - {do: create Pod, spec: {containers: [{name: main, image: v1, ports: [{name: http, containerPort: 9000}]}]}}
  - {do: create Service, spec: {ports: [{port: 80, targetPort: http}]}}

Service publishes unready Pods on request:
  - {do: create Pod}
  - {do: patch Pod, with: {metadata: {annotations: {workloads.configurator.dev/behavior: manual}}}}
  - {do: status Pod, with: {status: {conditions: [{type: Ready, status: "False"}]}}}
  - {do: create Service}
  - {do: patch Service, spec: {publishNotReadyAddresses: true}}

Service names the Pods of a StatefulSet:
  - {do: create Service, spec: {clusterIP: None}}
  - {do: create StatefulSet, spec: {serviceName: web}}

Budget allows evictions down to its minimum:
  - {do: create Pod a}
  - {do: create Pod b}
  - {do: create PodDisruptionBudget, spec: {minAvailable: 1}}
  - {do: evict Pod a}
  - {do: evict Pod b, refused: disruption budget}

Budget blocks for good:
  - {do: create Deployment}
  - {do: create PodDisruptionBudget, spec: {maxUnavailable: 0}}
  - {do: evict Pod *, refused: disruption budget}

Budget takes percentages of the scale:
  - {do: create Deployment, spec: {replicas: 5}}
  - {do: create PodDisruptionBudget, spec: {minAvailable: 50%}}
  - {do: patch PodDisruptionBudget, spec: {minAvailable: null, maxUnavailable: 50%}}

Budget recovers after an eviction:
  - {do: create StatefulSet}
  - {do: create PodDisruptionBudget, spec: {maxUnavailable: 1}}
  - {do: evict Pod web-2, order: [web-2 deleted, web-2 ready]}

Budget does not protect a pending Pod:
  - {do: create Pod, spec: {schedulerName: none}}
  - {do: create PodDisruptionBudget, spec: {minAvailable: 1}}
  - {do: evict Pod}

Budgets must not overlap:
  - {do: create Pod}
  - {do: create PodDisruptionBudget a, spec: {minAvailable: 0}}
  - {do: create PodDisruptionBudget b, spec: {minAvailable: 0}}
  - {do: evict Pod, refused: more than one PodDisruptionBudget}

Claim takes the smallest volume that fits:
  - {do: create PersistentVolume $NS-a, spec: {capacity: {storage: 5Gi}}}
  - {do: create PersistentVolume $NS-b, spec: {capacity: {storage: 2Gi}}}
  - {do: create PersistentVolume $NS-c, spec: {capacity: {storage: 1G}}}
  - {do: create PersistentVolumeClaim}
  - {do: delete PersistentVolumeClaim}

Claim waits for its access mode:
  - {do: create PersistentVolume $NS-a}
  - {do: create PersistentVolumeClaim, spec: {accessModes: [ReadWriteMany]}}
  - {do: create PersistentVolume $NS-b, spec: {accessModes: [ReadWriteMany], capacity: {storage: 2Gi}}}

Claim names its volume:
  - {do: create PersistentVolume $NS-a}
  - {do: create PersistentVolume $NS-b, spec: {capacity: {storage: 2Gi}}}
  - {do: create PersistentVolumeClaim, spec: {volumeName: $NS-b}}

Claim takes its reserved volume:
  - {do: create PersistentVolume $NS-a, spec: {claimRef: {namespace: $NS, name: b}}}
  - {do: create PersistentVolumeClaim a}
  - {do: create PersistentVolumeClaim b}

Quota blocks a Job until it is raised:
  - {do: create ResourceQuota, spec: {hard: {pods: "0"}}}
  - {do: create Job}
  - {do: patch ResourceQuota, spec: {hard: {pods: "20"}}}

Deployment restores its revision:
  - {do: create Deployment}
  - {do: patch Deployment, with: {metadata: {annotations: null}}}

Job shrinks its indexes:
  - {do: create Job, pod: {schedulerName: none}, spec: {completionMode: Indexed, completions: 4, parallelism: 4}}
  - {do: patch Job, spec: {completions: 1, parallelism: 1}}
  - {do: status Pod *, with: {status: {phase: Succeeded}}}
