apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata:
  name: shared-storage-cluster
spec:
  watch:
    apiVersion: db.example.org/v1
    kind: SharedStorageCluster
  module: {file: shared_storage_cluster.wasm}
  parameters:
    storageClass: shared
    image: registry.example.org/shared-db
    manager: registry.example.org/cluster-manager:1
    classes:
      small: {requests: {cpu: 500m, memory: 1Gi}, limits: {memory: 1Gi}}
      medium: {requests: {cpu: "2", memory: 8Gi}, limits: {memory: 8Gi}}
      large: {requests: {cpu: "8", memory: 32Gi}, limits: {memory: 32Gi}}
  machine:
    state: {in: Status, phasePath: .status.clusterStatus}
    requeueAfter: 30s
    initialPhase: Init
    phases:
      - name: Init
        stable: true
        events: [{handler: checkInstall, to: Creating}]
      - name: Running
        stable: true
        events:
          - {handler: checkUpgrade, to: Upgrading}
          - {when: object.spec.classInfo.className != object.status.classInfo.className, to: ModifyClass}
          - {when: object.spec.storage.size != object.status.storage.size || object.spec.roReplicas != object.status.roReplicas, to: Expanding}
      # An interrupted flow waits for a person or another controller to resume it.
      - {name: Interrupt, stable: true}
      # CreateSharedStorageCluster and RebuildPods are separate Flows, defined next to this file.
      - {name: Creating, flow: CreateSharedStorageCluster, retry: {threshold: 5, delay: 10s}, onDone: Running, onError: Interrupt}
      - {name: ModifyClass, flow: ModifyClass, retry: {threshold: 5, delay: 10s}, onDone: Running, onError: Interrupt}
      - {name: Upgrading, flow: UpgradeVersion, retry: {threshold: 5, delay: 10s}, onDone: Running, onError: Interrupt}
      - {name: Expanding, flow: Expand, retry: {threshold: 5, delay: 10s}, onDone: Running, onError: Interrupt}
    flows:
      ModifyClass:
        steps:
          - {stepName: RebuildPods, flow: RebuildPods, parameters: {changes: [classInfo]}}
          - {stepName: UpdateRunningStatus, className: workflow_shared.UpdateRunningStatus}
      UpgradeVersion:
        steps:
          - {stepName: CheckVersion, className: workflow_shared.CheckVersion}
          - {stepName: RebuildPods, flow: RebuildPods, parameters: {changes: [version]}}
          - {stepName: UpdateRunningStatus, className: workflow_shared.UpdateRunningStatus}
      Expand:
        steps:
          - {stepName: Plan, className: workflow_shared.Plan, parameters: {changes: [storage, roReplicas]}}
          - {stepName: ExpandStorage, className: workflow_shared.ExpandStorage}
          - {stepName: CreateRoPods, className: workflow_shared.CreateRoPods}
          - {stepName: RemoveRoPods, className: workflow_shared.RemoveRoPods}
          - {stepName: AddToClusterManager, className: workflow_shared.AddToClusterManager}
          - {stepName: UpdateRunningStatus, className: workflow_shared.UpdateRunningStatus}
    errorCodes:
      POD_FAILED: {action: Remediate, handler: recreatePod, attempts: 3}
      IMAGE_PULL_FAILED:
        guidance: |
          The image of a Pod cannot be pulled. Push it, or correct `spec.version`, delete the Pod, then resume.
      STORAGE_LOST:
        guidance: |
          The volume behind the claim is gone. Restore it from a backup under the same name, then resume.
      UNKNOWN_CLASS:
        guidance: |
          Correct `spec.classInfo.className`, or have the class added to the parameters of the Configurator, then resume.
      DOWNGRADE:
        guidance: |
          An older version may not read what the newer has stored. Set `spec.version` to the one that the cluster has, or to a newer one,
          then resume.
  deletion:
    by: Finalizer
    phases:
      - {name: cleanup}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [pods], namespaces: ["*"], verbs: [get, list, apply, delete, watch]}
      - {apiGroups: [""], resources: [persistentvolumeclaims], namespaces: ["*"], verbs: [get, apply, watch]}
      - {apiGroups: [""], resources: [configmaps, services], namespaces: ["*"], verbs: [get, apply, watch]}
    secretstore:
      - {names: ["db-*"], verbs: [create, delete]}
