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
                runtime: {type: object, description: The spec of its Pods., x-kubernetes-preserve-unknown-fields: true}
