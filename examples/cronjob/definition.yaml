---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: cronjobs.batch.example.com
spec:
  group: batch.example.com
  names:
    kind: CronJob
    listKind: CronJobList
    plural: cronjobs
    singular: cronjob
  scope: Namespaced
  versions:
  - name: v1
    schema:
      openAPIV3Schema:
        description: CronJob starts Jobs on a schedule.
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
            description: Spec describes the Jobs, and when they start.
            properties:
              concurrencyPolicy:
                description: 'Whether a Job runs beside, waits for, or replaces an
                  active one. Default: Allow.'
                enum:
                - Allow
                - Forbid
                - Replace
                type: string
              historyLimit:
                description: 'The number of finished Jobs to keep. Default: 3.'
                minimum: 0
                type: integer
              jobTemplate:
                description: The Job to start.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              schedule:
                description: A cron expression, such as "30 2 * * *".
                type: string
              startingDeadlineSeconds:
                description: 'The longest delay with which a Job still starts. Default:
                  3600.'
                maximum: 86400
                minimum: 10
                type: integer
              suspend:
                description: Whether to start no more Jobs.
                type: boolean
              timeZone:
                description: 'A time zone, such as Europe/Berlin. Default: UTC.'
                type: string
            required:
            - jobTemplate
            - schedule
            type: object
          status:
            description: Status reports the Jobs.
            properties:
              active:
                description: The number of unfinished Jobs.
                type: integer
              lastScheduleTime:
                description: The time for which the newest Job was scheduled.
                format: date-time
                type: string
            type: object
        required:
        - spec
        type: object
    served: true
    storage: false
    subresources:
      status: {}
  - additionalPrinterColumns:
    - jsonPath: .spec.schedule.cron
      name: Schedule
      type: string
    - jsonPath: .status.active
      name: Active
      type: integer
    name: v2
    schema:
      openAPIV3Schema:
        description: CronJob starts Jobs on a schedule.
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
            description: Spec describes the Jobs, and when they start.
            properties:
              concurrencyPolicy:
                description: 'Whether a Job runs beside, waits for, or replaces an
                  active one. Default: Allow.'
                enum:
                - Allow
                - Forbid
                - Replace
                type: string
              historyLimit:
                description: 'The number of finished Jobs to keep. Default: 3.'
                minimum: 0
                type: integer
              jobTemplate:
                description: The Job to start.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              schedule:
                description: Schedule selects the times at which Jobs start.
                properties:
                  cron:
                    description: A cron expression, such as "30 2 * * *".
                    type: string
                  timeZone:
                    description: 'A time zone, such as Europe/Berlin. Default: UTC.'
                    type: string
                required:
                - cron
                type: object
              startingDeadlineSeconds:
                description: 'The longest delay with which a Job still starts. Default:
                  3600.'
                maximum: 86400
                minimum: 10
                type: integer
              suspend:
                description: Whether to start no more Jobs.
                type: boolean
            required:
            - jobTemplate
            - schedule
            type: object
          status:
            description: Status reports the Jobs.
            properties:
              active:
                description: The number of unfinished Jobs.
                type: integer
              lastScheduleTime:
                description: The time for which the newest Job was scheduled.
                format: date-time
                type: string
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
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
