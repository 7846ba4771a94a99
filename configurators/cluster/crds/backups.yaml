apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: backups.clusters.configurator.dev}
spec:
  group: clusters.configurator.dev
  scope: Namespaced
  names: {kind: Backup, plural: backups}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Phase, type: string, jsonPath: ".status.phase"}
        - {name: Age, type: date, jsonPath: ".metadata.creationTimestamp"}
      schema:
        openAPIV3Schema:
          type: object
          description: One backup of a component or sharding.
          required: [spec]
          properties:
            spec:
              type: object
              required: [backupPolicyName]
              properties:
                backupPolicyName: {type: string, description: The BackupPolicy in the same namespace.}
                deletionPolicy:
                  type: string
                  description: Retain keeps the Backup even if its Cluster is wiped out.
                  enum: [Delete, Retain]
                  default: Delete
            status:
              type: object
              properties:
                phase: {type: string, enum: [Running, Completed, Failed]}
                targets:
                  type: array
                  description: "The Components that were backed up, in the order of their shards."
                  maxItems: 256
                  x-kubernetes-list-type: set
                  items: {type: string}
