apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: components.clusters.configurator.dev}
spec:
  group: clusters.configurator.dev
  scope: Namespaced
  names: {kind: Component, plural: components}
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
          description: The replicas of one component or shard of a Cluster.
          required: [spec]
          properties:
            spec:
              type: object
              required: [componentDef, serviceVersion, replicas]
              properties:
                componentDef: {type: string, description: The name of the ComponentDefinition., minLength: 1, maxLength: 253}
                serviceVersion:
                  type: string
                  description: The version of the service.
                  maxLength: 64
                  pattern: "^(0|[1-9][0-9]{0,8})(\\.(0|[1-9][0-9]{0,8})){2}(-[a-z][a-z0-9]*)?$"
                replicas: {type: integer, description: The number of replicas., minimum: 1, maximum: 256}
                stop: {type: boolean, description: Removes all replicas and keeps the volumes.}
                resources: {type: object, description: The resources of the first container., x-kubernetes-preserve-unknown-fields: true}
                volumeClaimTemplates:
                  type: array
                  description: "The volume claims of each replica, as in a StatefulSet."
                  maxItems: 64
                  items: {type: object, x-kubernetes-preserve-unknown-fields: true}
                accountSecrets:
                  type: object
                  description: "Names of Secrets with credentials, by account."
                  additionalProperties: {type: string}
            status:
              type: object
              properties:
                phase: {type: string, enum: [Creating, Running, Updating, Starting, Stopping, Stopped, Failed, Deleting]}
                hasRun: {type: boolean, description: "True if the Component has ever been Running. It then ignores a restore target."}
                observedGeneration: {type: integer, description: The generation that the phase describes.}
