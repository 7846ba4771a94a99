apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: backuppolicytemplates.clusters.configurator.dev}
spec:
  group: clusters.configurator.dev
  scope: Cluster
  names: {kind: BackupPolicyTemplate, plural: backuppolicytemplates}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: The default backup settings for components.
          required: [spec]
          properties:
            spec:
              type: object
              required: [componentDefs, methods]
              properties:
                componentDefs:
                  type: array
                  description: Regular expressions for the names of the ComponentDefinitions that this applies to.
                  maxItems: 64
                  items: {type: string, minLength: 1, maxLength: 253}
                default: {type: boolean, description: Whether this template provides the schedules if several match.}
                methods:
                  type: array
                  description: The backup methods.
                  maxItems: 64
                  x-kubernetes-list-type: set
                  items: {type: string, maxLength: 32, pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"}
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
