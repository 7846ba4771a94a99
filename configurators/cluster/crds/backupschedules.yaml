apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: backupschedules.clusters.configurator.dev}
spec:
  group: clusters.configurator.dev
  scope: Namespaced
  names: {kind: BackupSchedule, plural: backupschedules}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: Tells a backup tool when to take backups.
          required: [spec]
          properties:
            spec:
              type: object
              required: [backupPolicyName, schedules]
              properties:
                backupPolicyName: {type: string, description: The BackupPolicy in the same namespace.}
                schedules:
                  type: array
                  description: One schedule for each method.
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [method]
                  items:
                    type: object
                    required: [method, enabled, cronExpression]
                    properties:
                      method: {type: string, description: The backup method., maxLength: 32, pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"}
                      enabled: {type: boolean, description: Whether backups are taken.}
                      cronExpression: {type: string, description: "The times of the backups, in UTC.", minLength: 1}
                      retentionPeriod: {type: string, description: "How long a backup is kept, such as 7d."}
