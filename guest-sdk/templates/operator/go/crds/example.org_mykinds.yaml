---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: mykinds.example.org
spec:
  group: example.org
  names:
    kind: MyKind
    listKind: MyKindList
    plural: mykinds
    singular: mykind
  scope: Namespaced
  versions:
  - name: v1
    schema:
      openAPIV3Schema:
        description: MyKind is an application that runs one image.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: MyKindSpec is the desired state of a MyKind.
            properties:
              image:
                description: Image is the container image.
                minLength: 1
                type: string
              replicas:
                default: 1
                description: Replicas is the number of Pods.
                format: int32
                minimum: 0
                type: integer
            required:
            - image
            type: object
          status:
            default:
              observedGeneration: -1
            description: MyKindStatus is the observed state of a MyKind.
            properties:
              conditions:
                items:
                  description: Condition describes one aspect of the state of an object.
                  properties:
                    lastTransitionTime:
                      description: LastTransitionTime is the time at which the status
                        last changed.
                      format: date-time
                      type: string
                    message:
                      description: Message has the details, for people.
                      type: string
                    observedGeneration:
                      description: ObservedGeneration is the generation of the object
                        that the condition describes.
                      format: int64
                      type: integer
                    reason:
                      description: Reason is the cause of the status, as one word
                        in CamelCase.
                      type: string
                    status:
                      description: Status is True, False or Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: Type is the name of the condition, such as Available.
                      type: string
                  required:
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              observedGeneration:
                format: int64
                type: integer
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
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
