# For the embedded API only: on a real cluster, these controllers would conflict with the built-in controllers.
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: deployment.workloads.configurator.dev}
spec:
  watch:
    apiVersion: apps/v1
    kind: Deployment
    related:
      # Longer than the scheduler's batch window. As on a cluster, the Pods of two steps of a rollout then become ready one after the other.
      - {apiVersion: apps/v1, kind: ReplicaSet, relation: Adoptable, interval: 30ms}
      - {apiVersion: apps/v1, kind: Deployment, relation: SameName, interval: 1s}  # a new generation may have the same content
  module: {file: workloads.wasm}
  instancePolicy: Reuse
  chain:
    phases:
      - {name: reconcile, pipeline: [{name: deployment}]}
  limits: {deadline: 10s, memory: 256Mi, inputSize: 64Mi, outputSize: 32Mi, requests: 20000}
  retry: {maxAttempts: 1000, initialDelay: 20ms, maxDelay: 10s}
  capabilities:
    kubernetes:
      - {apiGroups: [apps], resources: [deployments], subresources: [status], namespaces: ["*"], verbs: [patch]}
      - {apiGroups: [apps], resources: [replicasets], namespaces: ["*"], verbs: [get, list, create, patch, delete, watch]}
      - {apiGroups: [apps], resources: [deployments], namespaces: ["*"], verbs: [watch]}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: replica-set.workloads.configurator.dev}
spec:
  watch:
    apiVersion: apps/v1
    kind: ReplicaSet
    related:
      - {apiVersion: v1, kind: Pod, relation: Adoptable, interval: 20ms}
      - {apiVersion: apps/v1, kind: ReplicaSet, relation: SameName, interval: 1s}  # a new generation may have the same content
  module: {file: workloads.wasm}
  instancePolicy: Reuse
  chain:
    phases:
      - {name: reconcile, pipeline: [{name: replica-set}]}
      - {name: report, pipeline: [{name: replica-set-status}]}
  limits: {deadline: 10s, memory: 256Mi, inputSize: 64Mi, outputSize: 32Mi, requests: 20000}
  retry: {maxAttempts: 1000, initialDelay: 20ms, maxDelay: 10s}
  capabilities:
    kubernetes:
      - {apiGroups: [apps], resources: [replicasets], subresources: [status], namespaces: ["*"], verbs: [patch]}
      - {apiGroups: [""], resources: [pods], namespaces: ["*"], verbs: [get, list, create, patch, delete, watch]}
      - {apiGroups: [apps], resources: [replicasets], namespaces: ["*"], verbs: [watch]}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: replication-controller.workloads.configurator.dev}
spec:
  watch:
    apiVersion: v1
    kind: ReplicationController
    related:
      - {apiVersion: v1, kind: Pod, relation: Adoptable, interval: 20ms}
      - {apiVersion: v1, kind: ReplicationController, relation: SameName, interval: 1s}  # a new generation may have the same content
  module: {file: workloads.wasm}
  instancePolicy: Reuse
  chain:
    phases:
      - {name: reconcile, pipeline: [{name: replica-set}]}
      - {name: report, pipeline: [{name: replica-set-status}]}
  limits: {deadline: 10s, memory: 256Mi, inputSize: 64Mi, outputSize: 32Mi, requests: 20000}
  retry: {maxAttempts: 1000, initialDelay: 20ms, maxDelay: 10s}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [replicationcontrollers], subresources: [status], namespaces: ["*"], verbs: [patch]}
      - {apiGroups: [""], resources: [pods], namespaces: ["*"], verbs: [get, list, create, patch, delete, watch]}
      - {apiGroups: [""], resources: [replicationcontrollers], namespaces: ["*"], verbs: [watch]}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: stateful-set.workloads.configurator.dev}
spec:
  watch:
    apiVersion: apps/v1
    kind: StatefulSet
    related:
      - {apiVersion: v1, kind: Pod, relation: Adoptable, interval: 20ms}
      - {apiVersion: apps/v1, kind: StatefulSet, relation: SameName, interval: 1s}  # a new generation may have the same content
      - {apiVersion: v1, kind: ResourceQuota, relation: Any, interval: 1s}  # retries refused Pods
      - {apiVersion: v1, kind: PersistentVolumeClaim, relation: Any, interval: 1s}  # replaces deleted claims
  module: {file: workloads.wasm}
  instancePolicy: Reuse
  chain:
    phases:
      - {name: reconcile, pipeline: [{name: stateful-set}]}
  limits: {deadline: 10s, memory: 256Mi, inputSize: 64Mi, outputSize: 32Mi, requests: 20000}
  retry: {maxAttempts: 1000, initialDelay: 20ms, maxDelay: 10s}
  capabilities:
    kubernetes:
      - {apiGroups: [apps], resources: [statefulsets], subresources: [status], namespaces: ["*"], verbs: [patch]}
      - {apiGroups: [""], resources: [pods], namespaces: ["*"], verbs: [get, list, create, patch, delete, watch]}
      - {apiGroups: [apps], resources: [controllerrevisions], namespaces: ["*"], verbs: [get, list, create, patch, delete]}
      - {apiGroups: [""], resources: [persistentvolumeclaims], namespaces: ["*"], verbs: [get, list, create, patch]}
      - {apiGroups: [apps], resources: [statefulsets], namespaces: ["*"], verbs: [watch]}
      - {apiGroups: [""], resources: [resourcequotas], namespaces: ["*"], verbs: [watch]}
      - {apiGroups: [""], resources: [persistentvolumeclaims], namespaces: ["*"], verbs: [watch]}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: daemon-set.workloads.configurator.dev}
spec:
  watch:
    apiVersion: apps/v1
    kind: DaemonSet
    related:
      - {apiVersion: v1, kind: Pod, relation: Adoptable, interval: 20ms}
      - {apiVersion: v1, kind: Node, relation: Any, interval: 100ms}
      - {apiVersion: apps/v1, kind: DaemonSet, relation: SameName, interval: 1s}  # a new generation may have the same content
      - {apiVersion: v1, kind: ResourceQuota, relation: Any, interval: 1s}  # retries refused Pods
  module: {file: workloads.wasm}
  instancePolicy: Reuse
  chain:
    phases:
      - {name: reconcile, pipeline: [{name: daemon-set}]}
  limits: {deadline: 10s, memory: 256Mi, inputSize: 64Mi, outputSize: 32Mi, requests: 20000}
  retry: {maxAttempts: 1000, initialDelay: 20ms, maxDelay: 10s}
  capabilities:
    kubernetes:
      - {apiGroups: [apps], resources: [daemonsets], subresources: [status], namespaces: ["*"], verbs: [patch]}
      - {apiGroups: [""], resources: [pods], namespaces: ["*"], verbs: [get, list, create, patch, delete, watch]}
      - {apiGroups: [apps], resources: [controllerrevisions], namespaces: ["*"], verbs: [get, list, create, patch, delete]}
      - {apiGroups: [""], resources: [nodes], namespaces: ["*"], verbs: [list, watch]}
      - {apiGroups: [apps], resources: [daemonsets], namespaces: ["*"], verbs: [watch]}
      - {apiGroups: [""], resources: [resourcequotas], namespaces: ["*"], verbs: [watch]}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: job.workloads.configurator.dev}
spec:
  watch:
    apiVersion: batch/v1
    kind: Job
    related:
      - {apiVersion: v1, kind: Pod, relation: Adoptable, interval: 20ms}
      - {apiVersion: v1, kind: ResourceQuota, relation: Any, interval: 1s}  # retries refused Pods
  module: {file: workloads.wasm}
  instancePolicy: Reuse
  chain:
    phases:
      - {name: reconcile, pipeline: [{name: job}]}
  limits: {deadline: 10s, memory: 256Mi, inputSize: 64Mi, outputSize: 32Mi, requests: 20000}
  retry: {maxAttempts: 1000, initialDelay: 20ms, maxDelay: 10s}
  capabilities:
    kubernetes:
      - {apiGroups: [batch], resources: [jobs], subresources: [status], namespaces: ["*"], verbs: [patch]}
      - {apiGroups: [""], resources: [pods], namespaces: ["*"], verbs: [get, list, create, patch, delete, watch]}
      - {apiGroups: [batch], resources: [jobs], namespaces: ["*"], verbs: [delete]}
      - {apiGroups: [""], resources: [resourcequotas], namespaces: ["*"], verbs: [watch]}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: cron-job.workloads.configurator.dev}
spec:
  watch:
    apiVersion: batch/v1
    kind: CronJob
    related:
      - {apiVersion: batch/v1, kind: Job, relation: Owned, interval: 20ms}
  module: {file: workloads.wasm}
  instancePolicy: Reuse
  chain:
    phases:
      - {name: reconcile, pipeline: [{name: cron-job}]}
  limits: {deadline: 10s, memory: 256Mi, inputSize: 64Mi, outputSize: 32Mi, requests: 20000}
  retry: {maxAttempts: 1000, initialDelay: 20ms, maxDelay: 10s}
  capabilities:
    kubernetes:
      - {apiGroups: [batch], resources: [cronjobs], subresources: [status], namespaces: ["*"], verbs: [patch]}
      - {apiGroups: [batch], resources: [jobs], namespaces: ["*"], verbs: [get, list, create, delete, watch]}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: endpoints.workloads.configurator.dev}
spec:
  watch:
    apiVersion: v1
    kind: Service
    related:
      - {apiVersion: v1, kind: Pod, relation: Any, interval: 100ms}
      - {apiVersion: v1, kind: Endpoints, relation: Owned, interval: 20ms}
      - {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, relation: Owned, interval: 20ms}
  module: {file: workloads.wasm}
  instancePolicy: Reuse
  chain:
    phases:
      - {name: reconcile, pipeline: [{name: endpoints}]}
  limits: {deadline: 10s, memory: 256Mi, inputSize: 64Mi, outputSize: 32Mi, requests: 20000}
  retry: {maxAttempts: 1000, initialDelay: 20ms, maxDelay: 10s}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [pods], namespaces: ["*"], verbs: [list, watch]}
      - {apiGroups: [""], resources: [endpoints], namespaces: ["*"], verbs: [get, list, apply, watch]}
      - {apiGroups: [discovery.k8s.io], resources: [endpointslices], namespaces: ["*"], verbs: [get, list, apply, delete, watch]}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: disruption-budget.workloads.configurator.dev}
spec:
  watch:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    related:
      - {apiVersion: v1, kind: Pod, relation: Any, interval: 100ms}
      - {apiVersion: policy/v1, kind: PodDisruptionBudget, relation: SameName, interval: 1s}  # a new generation may have the same content
  module: {file: workloads.wasm}
  instancePolicy: Reuse
  chain:
    phases:
      - {name: reconcile, pipeline: [{name: disruption-budget}]}
  limits: {deadline: 10s, memory: 256Mi, inputSize: 64Mi, outputSize: 32Mi, requests: 20000}
  retry: {maxAttempts: 1000, initialDelay: 20ms, maxDelay: 10s}
  capabilities:
    kubernetes:
      - {apiGroups: [policy], resources: [poddisruptionbudgets], subresources: [status], namespaces: ["*"], verbs: [patch]}
      - {apiGroups: [""], resources: [pods], namespaces: ["*"], verbs: [list, watch]}
      - {apiGroups: [apps], resources: [replicasets], namespaces: ["*"], verbs: [list]}
      - {apiGroups: [apps], resources: [deployments], namespaces: ["*"], verbs: [list]}
      - {apiGroups: [apps], resources: [statefulsets], namespaces: ["*"], verbs: [list]}
      - {apiGroups: [policy], resources: [poddisruptionbudgets], namespaces: ["*"], verbs: [watch]}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: quota.workloads.configurator.dev}
spec:
  watch:
    apiVersion: v1
    kind: ResourceQuota
    # Releases the quota charged for Pods that were admitted but not stored.
    resyncPeriod: 1m
    related:
      - {apiVersion: v1, kind: Pod, relation: Any, interval: 100ms}
  module: {file: workloads.wasm}
  instancePolicy: Reuse
  chain:
    phases:
      - {name: reconcile, pipeline: [{name: quota}]}
  limits: {deadline: 10s, memory: 256Mi, inputSize: 64Mi, outputSize: 32Mi, requests: 20000}
  retry: {maxAttempts: 1000, initialDelay: 20ms, maxDelay: 10s}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [resourcequotas], subresources: [status], namespaces: ["*"], verbs: [patch]}
      - {apiGroups: [""], resources: [pods], namespaces: ["*"], verbs: [list, watch]}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: volume-claim.workloads.configurator.dev}
spec:
  watch:
    apiVersion: v1
    kind: PersistentVolumeClaim
    related:
      - {apiVersion: v1, kind: PersistentVolume, relation: Any, interval: 100ms}
      - {apiVersion: storage.k8s.io/v1, kind: StorageClass, relation: Any, interval: 100ms}
  module: {file: workloads.wasm}
  instancePolicy: Reuse
  chain:
    phases:
      - {name: reconcile, pipeline: [{name: volume-claim}]}
  limits: {deadline: 10s, memory: 256Mi, inputSize: 64Mi, outputSize: 32Mi, requests: 20000}
  retry: {maxAttempts: 1000, initialDelay: 20ms, maxDelay: 10s}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [persistentvolumeclaims], subresources: [status], namespaces: ["*"], verbs: [patch]}
      - {apiGroups: [""], resources: [persistentvolumeclaims], namespaces: ["*"], verbs: [patch]}
      - {apiGroups: [""], resources: [persistentvolumes], namespaces: ["*"], verbs: [get, list, create, patch, watch]}
      - {apiGroups: [storage.k8s.io], resources: [storageclasses], namespaces: ["*"], verbs: [list, watch]}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: volume.workloads.configurator.dev}
spec:
  watch:
    apiVersion: v1
    kind: PersistentVolume
    related:
      - {apiVersion: v1, kind: PersistentVolumeClaim, relation: Any, interval: 100ms}
  module: {file: workloads.wasm}
  instancePolicy: Reuse
  chain:
    phases:
      - {name: reconcile, pipeline: [{name: volume}]}
  limits: {deadline: 10s, memory: 256Mi, inputSize: 64Mi, outputSize: 32Mi, requests: 20000}
  retry: {maxAttempts: 1000, initialDelay: 20ms, maxDelay: 10s}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [persistentvolumes], subresources: [status], namespaces: ["*"], verbs: [patch]}
      - {apiGroups: [""], resources: [persistentvolumeclaims], namespaces: ["*"], verbs: [list, watch]}
      - {apiGroups: [""], resources: [persistentvolumes], namespaces: ["*"], verbs: [patch, delete]}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: node.workloads.configurator.dev}
spec:
  watch:
    apiVersion: v1
    kind: Node
  module: {file: workloads.wasm}
  instancePolicy: Reuse
  chain:
    phases:
      - {name: reconcile, pipeline: [{name: node}]}
  deletion:
    phases:
      - {name: delete, pipeline: [{name: node-deletion}]}
  limits: {deadline: 10s, memory: 256Mi, inputSize: 64Mi, outputSize: 32Mi, requests: 20000}
  retry: {maxAttempts: 1000, initialDelay: 20ms, maxDelay: 10s}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [nodes], subresources: [status], namespaces: ["*"], verbs: [patch]}
      - {apiGroups: [""], resources: [nodes], namespaces: ["*"], verbs: [patch]}
      - {apiGroups: [""], resources: [pods], namespaces: ["*"], verbs: [list, delete]}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: scheduler.workloads.configurator.dev}
spec:
  watch:
    apiVersion: v1
    kind: Pod
    fieldSelector: spec.nodeName=,spec.schedulerName=default-scheduler
    related:
      - {apiVersion: v1, kind: Node, relation: Any, interval: 100ms}
  module: {file: workloads.wasm}
  instancePolicy: Reuse
  chain:
    phases:
      - {name: reconcile, pipeline: [{name: scheduler}]}
    batch: {maxSize: 500, maxDelay: 25ms}  # as on a cluster, a Pod starts more slowly than a controller reacts
  concurrency: 2
  limits: {deadline: 10s, memory: 256Mi, inputSize: 64Mi, outputSize: 32Mi, requests: 20000}
  retry: {maxAttempts: 1000, initialDelay: 20ms, maxDelay: 10s}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [pods], subresources: [status], namespaces: ["*"], verbs: [patch]}
      - {apiGroups: [""], resources: [nodes], namespaces: ["*"], verbs: [list, watch]}
      - {apiGroups: [""], resources: [pods], subresources: [binding], namespaces: ["*"], verbs: [create]}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: kubelet.workloads.configurator.dev}
spec:
  watch:
    apiVersion: v1
    kind: Pod
    fieldSelector: spec.nodeName!=
  module: {file: workloads.wasm}
  instancePolicy: Reuse
  chain:
    phases:
      - {name: reconcile, pipeline: [{name: kubelet}]}
  concurrency: 16
  limits: {deadline: 10s, memory: 256Mi, inputSize: 64Mi, outputSize: 32Mi, requests: 20000}
  retry: {maxAttempts: 1000, initialDelay: 20ms, maxDelay: 10s}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [pods], subresources: [status], namespaces: ["*"], verbs: [patch]}
      - {apiGroups: [""], resources: [nodes], namespaces: ["*"], verbs: [get]}
      - {apiGroups: [""], resources: [pods], namespaces: ["*"], verbs: [delete]}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: stage.workloads.configurator.dev}
spec:
  watch: {apiVersion: kwok.x-k8s.io/v1alpha1, kind: Stage}
  module: {file: workloads.wasm}
  instancePolicy: Reuse
  chain:
    phases:
      - {name: reconcile, pipeline: [{name: stage}]}
  concurrency: 1
  limits: {deadline: 10s, memory: 256Mi, inputSize: 64Mi}
  capabilities:
    kubernetes:
      - {apiGroups: [kwok.x-k8s.io], resources: [stages], namespaces: ["*"], verbs: [list]}
      - {apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], namespaces: ["*"], verbs: [list]}
      - {apiGroups: [configurator.dev], resources: [clusterconfigurators], namespaces: ["*"], verbs: [get, apply]}
