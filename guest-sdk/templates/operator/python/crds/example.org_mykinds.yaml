apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: mykinds.example.org
spec:
  group: example.org
  scope: Namespaced
  names:
    kind: MyKind
    plural: mykinds
  versions:
  - name: v1
    served: true
    storage: true
    subresources:
      status: {}
    schema:
      openAPIV3Schema:
        type: object
        description: An application that runs one image.
        properties:
          spec:
            type: object
            description: The desired state of a MyKind.
            properties:
              image:
                type: string
                description: The container image.
                minLength: 1
              replicas:
                type: integer
                description: The number of Pods.
                default: 1
                maximum: 2147483647
                minimum: 0
            required:
            - image
          status:
            type: object
            description: The observed state of a MyKind.
            properties:
              observedGeneration:
                type: integer
              conditions:
                type: array
                items:
                  type: object
                  description: One aspect of the state of a MyKind.
                  properties:
                    type:
                      type: string
                    status:
                      enum:
                      - 'True'
                      - 'False'
                      - Unknown
                      type: string
                    reason:
                      type: string
                    message:
                      type: string
                    lastTransitionTime:
                      type: string
                    observedGeneration:
                      type: integer
                  required:
                  - type
                  - status
                  - reason
                  - message
                  - lastTransitionTime
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - type
            default:
              observedGeneration: -1
        required:
        - spec
  # With a second version, requests fail rather than lose fields until spec.webhooks.convert runs.
  # For GitOps, use `configurator conversions placeholder --service NAMESPACE/NAME`.
  conversion:
    strategy: Webhook
    webhook:
      clientConfig:
        service:
          name: waiting.for.configurator
          namespace: kube-system
        url: null
      conversionReviewVersions:
      - v1
      - configurator
