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
