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
                      default: {type: boolean, description: Whether Clusters without spec.topology use it.}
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
