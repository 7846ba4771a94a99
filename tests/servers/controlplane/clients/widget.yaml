apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: widgets.clients.configurator.dev
spec:
  group: clients.configurator.dev
  scope: Namespaced
  names:
    kind: Widget
    plural: widgets
    singular: widget
  versions:
  - name: v1
    served: true
    storage: true
    subresources:
      status: {}
    selectableFields:
    - jsonPath: .spec.color
    schema:
      openAPIV3Schema:
        type: object
        required: [spec]
        properties:
          spec:
            type: object
            required: [color]
            properties:
              color:
                type: string
                enum: [red, green, blue]
              size:
                type: integer
                format: int32
                default: 3
                minimum: 1
          status:
            type: object
            properties:
              observedGeneration:
                type: integer
                format: int64
              alike:
                type: integer
                format: int32
              conditions:
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type, status, reason, message, lastTransitionTime]
                  properties:
                    type: {type: string}
                    status: {type: string}
                    reason: {type: string}
                    message: {type: string}
                    observedGeneration: {type: integer, format: int64}
                    lastTransitionTime: {type: string, format: date-time}
              # kopf stores its progress and the results of its handlers here.
              kopf:
                type: object
                x-kubernetes-preserve-unknown-fields: true
              create:
                type: object
                x-kubernetes-preserve-unknown-fields: true
