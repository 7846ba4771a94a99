apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: clusters.clusters.configurator.dev}
spec:
  group: clusters.configurator.dev
  scope: Namespaced
  names: {kind: Cluster, plural: clusters}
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
          description: A database that consists of components and shardings.
          required: [spec]
          x-kubernetes-validations:
            - {rule: "self.metadata.name.matches('^[a-z][-a-z0-9]{0,29}$')", message: the name must be a DNS label of at most 30 characters}
          properties:
            spec:
              type: object
              required: [terminationPolicy]
              x-kubernetes-validations:
                - {rule: "has(self.clusterDef) || !has(self.topology)", message: topology needs clusterDef}
                - rule: "has(self.clusterDef) == has(oldSelf.clusterDef) && (!has(self.clusterDef) || self.clusterDef == oldSelf.clusterDef)"
                  message: clusterDef is immutable
                - rule: "has(self.topology) == has(oldSelf.topology) && (!has(self.topology) || self.topology == oldSelf.topology)"
                  message: topology is immutable
              properties:
                clusterDef:
                  type: string
                  description: "The name of a ClusterDefinition. Without it, the Cluster declares all components itself."
                  minLength: 1
                  maxLength: 63
                topology:
                  type: string
                  description: A topology of the ClusterDefinition. Defaults to its default topology.
                  maxLength: 32
                  pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"
                terminationPolicy:
                  type: string
                  description: DoNotTerminate blocks deletion. Delete keeps Backups. WipeOut also deletes Backups that are not retained.
                  enum: [DoNotTerminate, Delete, WipeOut]
                componentSpecs:
                  type: array
                  description: "The components. With a topology, these override its defaults."
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: {type: string, maxLength: 32, pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"}
                      componentDef:
                        type: string
                        description: "The name of a ComponentDefinition, or a regular expression for it."
                        minLength: 1
                        maxLength: 253
                      serviceVersion:
                        type: string
                        description: "The version of the service. Defaults to the running version, and then to the highest."
                        maxLength: 64
                        pattern: "^(0|[1-9][0-9]{0,8})(\\.(0|[1-9][0-9]{0,8})){2}(-[a-z][a-z0-9]*)?$"
                      replicas:
                        type: integer
                        description: The number of replicas. Defaults to the current number or else to the minimum of the definition.
                        minimum: 1
                        maximum: 256
                      stop: {type: boolean, description: Removes all replicas and keeps the volumes.}
                      resources:
                        type: object
                        description: The resources of the first container.
                        x-kubernetes-preserve-unknown-fields: true
                      volumeClaimTemplates:
                        type: array
                        description: "The volume claims of each replica, as in a StatefulSet."
                        maxItems: 64
                        items: {type: object, x-kubernetes-preserve-unknown-fields: true}
                      accountSecrets:
                        type: object
                        description: "Names of Secrets with credentials, by account."
                        additionalProperties: {type: string}
                shardings:
                  type: array
                  description: Groups of identical components.
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: {type: string, maxLength: 32, pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"}
                      shardingDef:
                        type: string
                        description: "The name of a ShardingDefinition, or a regular expression for it."
                        minLength: 1
                        maxLength: 253
                      shards:
                        type: integer
                        description: The number of shards. Defaults to the current number or else to the minimum of the definition.
                        minimum: 1
                        maximum: 256
                      template:
                        type: object
                        description: The spec of each shard.
                        properties:
                          componentDef:
                            type: string
                            description: "The name of a ComponentDefinition, or a regular expression for it."
                            minLength: 1
                            maxLength: 253
                          serviceVersion:
                            type: string
                            description: "The version of the service. Defaults to the running version, and then to the highest."
                            maxLength: 64
                            pattern: "^(0|[1-9][0-9]{0,8})(\\.(0|[1-9][0-9]{0,8})){2}(-[a-z][a-z0-9]*)?$"
                          replicas:
                            type: integer
                            description: The number of replicas. Defaults to the current number or else to the minimum of the definition.
                            minimum: 1
                            maximum: 256
                          stop: {type: boolean, description: Removes all replicas and keeps the volumes.}
                          resources:
                            type: object
                            description: The resources of the first container.
                            x-kubernetes-preserve-unknown-fields: true
                          volumeClaimTemplates:
                            type: array
                            description: "The volume claims of each replica, as in a StatefulSet."
                            maxItems: 64
                            items: {type: object, x-kubernetes-preserve-unknown-fields: true}
                          accountSecrets:
                            type: object
                            description: "Names of Secrets with credentials, by account."
                            additionalProperties: {type: string}
                services:
                  type: array
                  description: Services in front of components.
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name, componentSelector, spec]
                    properties:
                      name: {type: string, maxLength: 32, pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"}
                      componentSelector:
                        type: string
                        description: The name of a component or sharding.
                        maxLength: 32
                        pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"
                      spec:
                        type: object
                        description: "The spec of the Service, without a selector."
                        x-kubernetes-preserve-unknown-fields: true
                backup:
                  type: object
                  description: Overrides the schedule that the BackupPolicyTemplate has for one method.
                  required: [method]
                  properties:
                    method: {type: string, description: The backup method., maxLength: 32, pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"}
                    enabled: {type: boolean, description: Enables backups.}
                    cronExpression: {type: string, description: "The times of the backups, in UTC.", minLength: 1}
                    retentionPeriod: {type: string, description: "The retention period of a backup, such as 7d."}
            status:
              type: object
              properties:
                phase:
                  type: string
                  description: Summarizes the phases of the components.
                  enum: [Creating, Running, Updating, Starting, Stopping, Stopped, Failed, Deleting, Abnormal]
                observedGeneration: {type: integer, description: The latest generation that all components have observed.}
                components:
                  type: object
                  description: The status of each component and sharding.
                  additionalProperties:
                    type: object
                    properties:
                      phase: {type: string, enum: [Creating, Running, Updating, Starting, Stopping, Stopped, Failed, Deleting]}
                      observedGeneration: {type: integer}
                      componentDef: {type: string, description: The resolved definition.}
                      serviceVersion: {type: string, description: The resolved version.}
                conditions:
                  type: array
                  description: ProvisioningStarted is true while the Cluster and its references are valid. Ready is true while, in addition, all components run.
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type: {type: string}
                      status: {type: string}
                      reason: {type: string}
                      message: {type: string}
                      observedGeneration: {type: integer}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: clusterdefinitions.clusters.configurator.dev}
spec:
  group: clusters.configurator.dev
  scope: Cluster
  names: {kind: ClusterDefinition, plural: clusterdefinitions}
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
          description: The topologies that Clusters of one database engine can have.
          required: [spec]
          properties:
            spec:
              type: object
              required: [topologies]
              x-kubernetes-validations:
                - rule: "self.topologies.filter(t, has(t.default) && t.default).size() <= 1"
                  message: at most one topology may be the default
              properties:
                topologies:
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: {type: string, maxLength: 32, pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"}
                      default: {type: boolean, description: Makes it the topology of Clusters without spec.topology.}
                      components:
                        type: array
                        maxItems: 64
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys: [name]
                        items:
                          type: object
                          required: [name, definition]
                          properties:
                            name: {type: string, maxLength: 32, pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"}
                            definition:
                              type: string
                              description: "The name of a ComponentDefinition, or a regular expression for it."
                              minLength: 1
                              maxLength: 253
                      shardings:
                        type: array
                        maxItems: 64
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys: [name]
                        items:
                          type: object
                          required: [name, definition]
                          properties:
                            name: {type: string, maxLength: 32, pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"}
                            definition:
                              type: string
                              description: "The name of a ShardingDefinition, or a regular expression for it."
                              minLength: 1
                              maxLength: 253
                      orders:
                        type: object
                        description: "Lists of stages. A stage has names separated by commas, and waits for the stage before it."
                        properties:
                          provision: {type: array, maxItems: 64, items: {type: string}}
                          update: {type: array, maxItems: 64, items: {type: string}}
                          terminate: {type: array, maxItems: 64, items: {type: string}}
            status:
              type: object
              description: Shows if Clusters may use this definition. A definition without a status is available.
              required: [phase]
              properties:
                phase: {type: string, description: Unavailable holds the Clusters that use this definition., enum: [Available, Unavailable]}
                message: {type: string, description: The reason why the definition is unavailable., maxLength: 1024}
                observedGeneration:
                  type: integer
                  description: "The generation that was checked. If it is set, a newer generation is unavailable until the status is updated."
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: componentdefinitions.clusters.configurator.dev}
spec:
  group: clusters.configurator.dev
  scope: Cluster
  names: {kind: ComponentDefinition, plural: componentdefinitions}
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
          description: Describes how to run one kind of component.
          required: [spec]
          properties:
            spec:
              type: object
              required: [serviceVersion]
              properties:
                serviceVersion:
                  type: string
                  description: The version that the images in runtime have.
                  maxLength: 64
                  pattern: "^(0|[1-9][0-9]{0,8})(\\.(0|[1-9][0-9]{0,8})){2}(-[a-z][a-z0-9]*)?$"
                replicasLimit:
                  type: object
                  description: The allowed number of replicas.
                  required: [min, max]
                  x-kubernetes-validations: [{rule: "self.min <= self.max", message: min must not exceed max}]
                  properties:
                    min: {type: integer, minimum: 1, maximum: 256}
                    max: {type: integer, minimum: 1, maximum: 256}
                systemAccounts:
                  type: array
                  description: The names of its accounts.
                  maxItems: 64
                  x-kubernetes-list-type: set
                  items: {type: string, maxLength: 32, pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"}
                configs:
                  type: object
                  description: The contents of the files in /etc/config, by name.
                  additionalProperties: {type: string}
                runtime: {type: object, description: The spec of its Pods., x-kubernetes-preserve-unknown-fields: true}
            status:
              type: object
              description: Shows if Clusters may use this definition. A definition without a status is available.
              required: [phase]
              properties:
                phase: {type: string, description: Unavailable holds the Clusters that use this definition., enum: [Available, Unavailable]}
                message: {type: string, description: The reason why the definition is unavailable., maxLength: 1024}
                observedGeneration:
                  type: integer
                  description: "The generation that was checked. If it is set, a newer generation is unavailable until the status is updated."
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: componentversions.clusters.configurator.dev}
spec:
  group: clusters.configurator.dev
  scope: Cluster
  names: {kind: ComponentVersion, plural: componentversions}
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
          description: Further service versions of ComponentDefinitions.
          required: [spec]
          properties:
            spec:
              type: object
              required: [componentDefs, releases]
              properties:
                componentDefs:
                  type: array
                  description: Regular expressions for the names of the ComponentDefinitions that this applies to.
                  maxItems: 64
                  items: {type: string, minLength: 1, maxLength: 253}
                releases:
                  type: array
                  maxItems: 256
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [serviceVersion]
                  items:
                    type: object
                    required: [serviceVersion]
                    properties:
                      serviceVersion:
                        type: string
                        maxLength: 64
                        pattern: "^(0|[1-9][0-9]{0,8})(\\.(0|[1-9][0-9]{0,8})){2}(-[a-z][a-z0-9]*)?$"
                      images: {type: object, description: "Images, by container.", additionalProperties: {type: string}}
            status:
              type: object
              description: Shows if Clusters may use this definition. A definition without a status is available.
              required: [phase]
              properties:
                phase: {type: string, description: Unavailable holds the Clusters that use this definition., enum: [Available, Unavailable]}
                message: {type: string, description: The reason why the definition is unavailable., maxLength: 1024}
                observedGeneration:
                  type: integer
                  description: "The generation that was checked. If it is set, a newer generation is unavailable until the status is updated."
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: shardingdefinitions.clusters.configurator.dev}
spec:
  group: clusters.configurator.dev
  scope: Cluster
  names: {kind: ShardingDefinition, plural: shardingdefinitions}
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
          description: Describes one kind of sharding.
          required: [spec]
          properties:
            spec:
              type: object
              required: [componentDef]
              properties:
                componentDef:
                  type: string
                  description: "The name of a ComponentDefinition, or a regular expression for it."
                  minLength: 1
                  maxLength: 253
                shardsLimit:
                  type: object
                  description: The allowed number of shards.
                  required: [min, max]
                  x-kubernetes-validations: [{rule: "self.min <= self.max", message: min must not exceed max}]
                  properties:
                    min: {type: integer, minimum: 1, maximum: 256}
                    max: {type: integer, minimum: 1, maximum: 256}
                sharedAccounts:
                  type: array
                  description: The accounts that have the same password on all shards.
                  maxItems: 64
                  x-kubernetes-list-type: set
                  items: {type: string, maxLength: 32, pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"}
            status:
              type: object
              description: Shows if Clusters may use this definition. A definition without a status is available.
              required: [phase]
              properties:
                phase: {type: string, description: Unavailable holds the Clusters that use this definition., enum: [Available, Unavailable]}
                message: {type: string, description: The reason why the definition is unavailable., maxLength: 1024}
                observedGeneration:
                  type: integer
                  description: "The generation that was checked. If it is set, a newer generation is unavailable until the status is updated."
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: backuppolicies.clusters.configurator.dev}
spec:
  group: clusters.configurator.dev
  scope: Namespaced
  names: {kind: BackupPolicy, plural: backuppolicies}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: Tells a backup tool what to back up.
          required: [spec]
          properties:
            spec:
              type: object
              required: [targets, methods]
              properties:
                targets: {type: array, description: "The Components, in the order of their shards.", maxItems: 256, items: {type: string}}
                methods:
                  type: array
                  description: The backup methods.
                  maxItems: 64
                  items: {type: string, maxLength: 32, pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"}
---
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
                default: {type: boolean, description: Makes this template provide the schedules if several match.}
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
                      enabled: {type: boolean, description: Enables backups.}
                      cronExpression: {type: string, description: "The times of the backups, in UTC.", minLength: 1}
                      retentionPeriod: {type: string, description: "The retention period of a backup, such as 7d."}
---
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
---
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
                      enabled: {type: boolean, description: Enables backups.}
                      cronExpression: {type: string, description: "The times of the backups, in UTC.", minLength: 1}
                      retentionPeriod: {type: string, description: "The retention period of a backup, such as 7d."}
