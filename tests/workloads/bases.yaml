# The objects that the steps of cases.yaml create, before their patches.
Pod: &pod
  metadata: {labels: {app: web}}
  spec:
    containers: &containers [{name: main, image: v1}]
ReplicaSet: &workload
  spec: {replicas: 3, selector: &selector {matchLabels: {app: web}}, template: *pod}
ReplicationController:
  spec: {replicas: 3, template: *pod}
Deployment: *workload
StatefulSet: *workload
# Cases share the real cluster. Each case's Nodes accept only the Pods of that case's DaemonSet.
Node:
  metadata: {labels: {case: $NS}}
  spec: {taints: [{key: case, effect: NoSchedule}]}
DaemonSet:
  spec:
    selector: *selector
    template:
      metadata: {labels: {app: web}}
      spec: {containers: *containers, nodeSelector: {case: $NS}, tolerations: [{key: case, operator: Exists}]}
Job: &job
  spec: {template: {spec: {containers: *containers, restartPolicy: Never}}}
CronJob:
  spec: {schedule: "* * * * *", jobTemplate: *job}
Service:
  spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
PodDisruptionBudget:
  spec: {selector: *selector}
PersistentVolume:
  metadata: {labels: {case: $NS}}
  spec: {storageClassName: $NS, capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /data}}
PersistentVolumeClaim:
  spec: {storageClassName: $NS, resources: {requests: {storage: 1Gi}}, accessModes: [ReadWriteOnce]}
