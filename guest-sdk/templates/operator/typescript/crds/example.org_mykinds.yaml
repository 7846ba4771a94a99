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
          properties:
            spec:
              type: object
              properties:
                image:
                  type: string
                  minLength: 1
                  description: The container image.
                replicas:
                  default: 1
                  description: The number of Pods.
                  type: integer
                  minimum: 0
                  maximum: 2147483647
              required:
                - image
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  minimum: -9007199254740991
                  maximum: 9007199254740991
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      reason:
                        type: string
                      message:
                        type: string
                      lastTransitionTime:
                        type: string
                        format: date-time
                      observedGeneration:
                        type: integer
                        minimum: -9007199254740991
                        maximum: 9007199254740991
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
          description: An application that runs one image.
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
