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
