apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: configurators.configurator.dev
spec:
  group: configurator.dev
  names:
    categories:
    - cfgrs
    kind: Configurator
    plural: configurators
    shortNames:
    - cfgr
    singular: configurator
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.watch.kind
      name: Watches
      type: string
    - jsonPath: .status.mode
      name: Mode
      type: string
    - jsonPath: .status.module
      name: Module
      type: string
    - jsonPath: .status.counts.objects
      name: Objects
      type: integer
    - jsonPath: .status.counts.failed
      name: Failed
      type: integer
    - jsonPath: .spec.suspend
      name: Suspended
      type: boolean
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: >-
          Declares which objects of its namespace to watch, which module handles them, in
          which phases, and with which capabilities.
        properties:
          spec:
            description: >-
              Declares which objects to watch, which module handles them, in which phases,
              and with which capabilities.
            properties:
              capabilities:
                default: {}
                description: >-
                  Rules that grant what requests may do, up to the policy of the host. Requests
                  that no rule grants are refused.
                properties:
                  configstore:
                    description: Rules for requests to the config store.
                    items:
                      description: Grants verbs on keys of the config store.
                      properties:
                        namespaces:
                          description: |-
                            Namespaces whose partitions the rule is for, by their full names. Only in a ClusterConfigurator. Defaults to the Configurator's own
                            partition. In a policy, `*` stands for any number of characters.
                          items:
                            type: string
                          type: array
                        prefixes:
                          description: Prefixes of keys, such as `resources/pod/`.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: Verbs. A `put` needs `update`.
                          items:
                            description: A verb on keys of the config store.
                            enum:
                            - get
                            - create
                            - update
                            - delete
                            type: string
                          type: array
                      required:
                      - prefixes
                      - verbs
                      type: object
                    type: array
                  extension:
                    description: Rules for requests to extensions of the host.
                    items:
                      description: >-
                        Grants verbs on targets of extensions, which the embedder of the host adds. In
                        each list, `*` stands for any number of characters.
                      properties:
                        extensions:
                          description: Names of extensions.
                          items:
                            type: string
                          type: array
                        targets:
                          description: "Targets: addresses within the extension."
                          items:
                            type: string
                          type: array
                        verbs:
                          description: Verbs of the extension.
                          items:
                            type: string
                          type: array
                      required:
                      - extensions
                      - targets
                      - verbs
                      type: object
                    type: array
                  http:
                    description: Rules for HTTP requests.
                    items:
                      description: Grants methods on HTTP hosts.
                      properties:
                        hosts:
                          description: >-
                            Host names, with `:port` unless it is the default port of the scheme. `*`
                            stands for any number of characters.
                          items:
                            type: string
                          type: array
                        methods:
                          description: Methods, in upper case.
                          items:
                            type: string
                          type: array
                      required:
                      - hosts
                      - methods
                      type: object
                    type: array
                  kubernetes:
                    description: Rules for requests to the Kubernetes API.
                    items:
                      description: |-
                        Grants verbs on Kubernetes resources. In each list, `*` stands for any number of characters, and an empty list matches nothing. Patterns do not
                        match the API groups of RBAC, admission, certificates, the definitions of kinds and configurator.dev, nor subresources such as
                        `pods/exec` and `serviceaccounts/token`: name them in full.
                      properties:
                        apiGroups:
                          description: API groups. "" is the core group.
                          items:
                            type: string
                          type: array
                        names:
                          description: Names of objects. Defaults to all.
                          items:
                            type: string
                          type: array
                        namespaces:
                          description: Namespaces. `*` grants all namespaces, and cluster-scoped resources.
                          items:
                            type: string
                          type: array
                        resources:
                          description: Resources, by their plural names, such as `configmaps`.
                          items:
                            type: string
                          type: array
                        subresources:
                          description: >-
                            Subresources, such as `status`. If there are any, the rule does not grant the
                            resource itself.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: >-
                            Verbs. With the verb `watch`, a handler of a machine may wait for changes of
                            objects.
                          items:
                            description: A verb on Kubernetes resources.
                            enum:
                            - get
                            - list
                            - patch
                            - delete
                            - create
                            - replace
                            - apply
                            - watch
                            type: string
                          type: array
                      required:
                      - apiGroups
                      - resources
                      - verbs
                      type: object
                    type: array
                  secretstore:
                    description: Rules for requests to the secret store.
                    items:
                      description: Grants verbs on secrets of the secret store.
                      properties:
                        names:
                          description: Names of secrets. `*` stands for any number of characters.
                          items:
                            type: string
                          type: array
                        namespaces:
                          description: |-
                            Namespaces whose partitions the rule is for, by their full names. Only in a ClusterConfigurator. Defaults to the Configurator's own
                            partition. In a policy, `*` stands for any number of characters.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: Verbs.
                          items:
                            description: A verb on secrets of the secret store.
                            enum:
                            - get
                            - create
                            - update
                            - delete
                            type: string
                          type: array
                      required:
                      - names
                      - verbs
                      type: object
                    type: array
                type: object
              chain:
                description: Phases that each run passes, one after another. Set either this or `machine`.
                nullable: true
                properties:
                  batch:
                    description: "Handlers receive a batch: a list of objects. Without this field they receive one object."
                    nullable: true
                    properties:
                      maxDelay:
                        default: 200ms
                        description: The longest time that an object waits for others to join its batch.
                        type: string
                      maxSize:
                        default: 100
                        description: The largest number of objects in a batch.
                        format: int64
                        maximum: 10000.0
                        minimum: 1.0
                        type: integer
                    type: object
                  phases:
                    description: The phases, in their order. The first one is the root phase.
                    items:
                      description: A phase of a chain.
                      properties:
                        handler:
                          description: The handler of the phase. Defaults to the name of the phase.
                          nullable: true
                          type: string
                        name:
                          description: The name of the phase. Each phase of the chain needs a different name.
                          maxLength: 253
                          minLength: 1
                          type: string
                        pipeline:
                          description: >-
                            Handlers that edit one plan in turn, in place of `handler`. The host executes
                            the plan after the last step.
                          items:
                            description: A step of a pipeline.
                            properties:
                              handler:
                                description: The handler of the step. Defaults to the name of the step.
                                nullable: true
                                type: string
                              module:
                                description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                nullable: true
                                type: string
                              name:
                                description: The name of the step, unique in its pipeline.
                                maxLength: 253
                                minLength: 1
                                type: string
                              parameters:
                                description: Parameters for this step. They override all other parameters.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                            - name
                            type: object
                          maxItems: 64
                          minItems: 1
                          nullable: true
                          type: array
                      required:
                      - name
                      type: object
                    maxItems: 64
                    minItems: 1
                    type: array
                required:
                - phases
                type: object
                x-kubernetes-validations:
                - fieldPath: .phases
                  message: each phase must have a name of its own
                  rule: self.phases.all(p, self.phases.exists_one(q, q.name == p.name))
              concurrency:
                default: 4
                description: The largest number of runs at a time, and of requests of one run at a time.
                format: int64
                maximum: 1024.0
                minimum: 1.0
                type: integer
              deletion:
                default:
                  by: Ledger
                  phases: []
                  sets: Block
                  timeout: 600s
                description: How the deletion of objects is handled.
                properties:
                  by:
                    default: Ledger
                    description: How the host learns of deletions.
                    enum:
                    - Ledger
                    - Finalizer
                    type: string
                  phases:
                    default: []
                    description: "The chain that a deleted object passes. Empty: deletions are not handled."
                    items:
                      description: A phase of a chain.
                      properties:
                        handler:
                          description: The handler of the phase. Defaults to the name of the phase.
                          nullable: true
                          type: string
                        name:
                          description: The name of the phase. Each phase of the chain needs a different name.
                          maxLength: 253
                          minLength: 1
                          type: string
                        pipeline:
                          description: >-
                            Handlers that edit one plan in turn, in place of `handler`. The host executes
                            the plan after the last step.
                          items:
                            description: A step of a pipeline.
                            properties:
                              handler:
                                description: The handler of the step. Defaults to the name of the step.
                                nullable: true
                                type: string
                              module:
                                description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                nullable: true
                                type: string
                              name:
                                description: The name of the step, unique in its pipeline.
                                maxLength: 253
                                minLength: 1
                                type: string
                              parameters:
                                description: Parameters for this step. They override all other parameters.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                            - name
                            type: object
                          maxItems: 64
                          minItems: 1
                          nullable: true
                          type: array
                      required:
                      - name
                      type: object
                    maxItems: 64
                    type: array
                  sets:
                    default: Block
                    description: What happens with the sets when the Configurator itself is deleted.
                    enum:
                    - Block
                    - Delete
                    - Orphan
                    type: string
                  timeout:
                    default: 600s
                    description: The longest time that a finalizer holds an object.
                    type: string
                type: object
              instancePolicy:
                default: Fresh
                description: "How long an instance of the module is used: for one call (`Fresh`), or for `limits.instanceCalls` of them (`Reuse`)."
                enum:
                - Fresh
                - Reuse
                type: string
              limits:
                default:
                  deadline: 1s
                  inputSize: 4Mi
                  instanceCalls: 100
                  memory: 64Mi
                  outputSize: 1Mi
                  requests: 1000
                description: Limits of each call of a handler.
                properties:
                  deadline:
                    default: 1s
                    description: CPU time of a call. A call may take ten times as long in wall time.
                    type: string
                  inputSize:
                    default: 4Mi
                    description: Size of the input of a call.
                    pattern: ^[0-9]+(Ki|Mi|Gi)?$
                    type: string
                  instanceCalls:
                    default: 100
                    description: "With `instancePolicy: Reuse`, the number of calls that an instance serves before it is replaced."
                    format: int64
                    maximum: 1000000.0
                    minimum: 1.0
                    type: integer
                  memory:
                    default: 64Mi
                    description: Linear memory of an instance, such as `64Mi`.
                    pattern: ^[0-9]+(Ki|Mi|Gi)?$
                    type: string
                  outputSize:
                    default: 1Mi
                    description: Size of the output of a call.
                    pattern: ^[0-9]+(Ki|Mi|Gi)?$
                    type: string
                  requests:
                    default: 1000
                    description: The largest number of requests in the output of a call.
                    format: int64
                    maximum: 100000.0
                    minimum: 1.0
                    type: integer
                type: object
              machine:
                description: "A state machine: each object is in one of its phases, and its progress is persisted. Set either this or `chain`."
                nullable: true
                properties:
                  checkpointInterval:
                    description: >-
                      The longest time for which the state is not stored while entries follow one
                      another. A crash repeats these entries. Defaults to 0s.
                    nullable: true
                    type: string
                  errorCodes:
                    additionalProperties:
                      description: How errors with a code are handled.
                      properties:
                        action:
                          description: Who acts. Defaults to Manual.
                          enum:
                          - Manual
                          - Remediate
                          type: string
                        attempts:
                          description: "With Remediate: how often the handler may run for one leaf. After that a person must act."
                          format: int64
                          maximum: 1000.0
                          minimum: 1.0
                          nullable: true
                          type: integer
                        guidance:
                          description: >-
                            Guidance for a person, in Markdown. It is shown in the status, in Events and by
                            the program.
                          type: string
                        handler:
                          description: "With Remediate: the handler that runs before the failed one is entered again."
                          nullable: true
                          type: string
                      type: object
                    description: How errors of handlers are handled, by code.
                    type: object
                  flows:
                    additionalProperties:
                      description: A named sequence of steps, in `spec.machine.flows` or in a Flow resource.
                      properties:
                        flowName:
                          description: >-
                            The name of the flow. Defaults to the key in `spec.machine.flows` or the name
                            of the resource.
                          nullable: true
                          type: string
                        recoverFrom:
                          description: The step where a flow continues when it is resumed.
                          enum:
                          - FailedStep
                          - FirstStep
                          nullable: true
                          type: string
                        recoverFromFirstStep:
                          description: "True means `recoverFrom: FirstStep`, false means `recoverFrom: FailedStep`."
                          nullable: true
                          type: boolean
                        serial:
                          description: The steps. Set either this or `steps`.
                          items:
                            description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Deeper nodes have the same fields."
                            properties:
                              description:
                                description: A description for people.
                                type: string
                              flow:
                                description: The name of a flow in `spec.machine.flows`, or of a Flow resource.
                                nullable: true
                                type: string
                              handler:
                                description: The handler.
                                nullable: true
                                type: string
                              name:
                                description: >-
                                  The name of the node, unique among its siblings. Defaults to the name of the
                                  handler or flow.
                                nullable: true
                                type: string
                              once:
                                description: "With a handler or a pipeline: its requests are never sent twice. If their outcome is unknown, a person decides."
                                type: boolean
                              parallel:
                                description: Nodes that run side by side.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              parameters:
                                description: Parameters for the handlers. They override the parameters of the parent node.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              pipeline:
                                description: >-
                                  Handlers that edit one plan in turn, in place of `handler`. The host executes
                                  the plan after the last step.
                                items:
                                  description: A step of a pipeline.
                                  properties:
                                    handler:
                                      description: The handler of the step. Defaults to the name of the step.
                                      nullable: true
                                      type: string
                                    module:
                                      description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                      nullable: true
                                      type: string
                                    name:
                                      description: The name of the step, unique in its pipeline.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    parameters:
                                      description: Parameters for this step. They override all other parameters.
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                  required:
                                  - name
                                  type: object
                                maxItems: 64
                                minItems: 1
                                nullable: true
                                type: array
                              retry:
                                description: How failures of the handlers are retried.
                                properties:
                                  delay:
                                    description: >-
                                      The wait before the next attempt. Defaults to the value of the parent node, and
                                      then to `spec.machine.requeueAfter`.
                                    nullable: true
                                    type: string
                                  threshold:
                                    description: >-
                                      After this number of consecutive failures, the failure is fatal. Defaults to
                                      the value of the parent node. Without one, no number is fatal.
                                    format: int64
                                    minimum: 1.0
                                    nullable: true
                                    type: integer
                                type: object
                              serial:
                                description: Nodes that run one after another.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              timeout:
                                description: The longest time for the node, including waits and retries.
                                nullable: true
                                type: string
                              view:
                                description: How the node is displayed. Defaults to None.
                                enum:
                                - None
                                - CheckList
                                - ObjectDetail
                                type: string
                            type: object
                          nullable: true
                          type: array
                        steps:
                          description: >-
                            The steps, each with `stepName` and the handler `className`, which defaults to
                            `stepName`.
                          items:
                            description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Deeper nodes have the same fields."
                            properties:
                              className:
                                description: The same as `handler`. Defaults to `stepName`.
                                nullable: true
                                type: string
                              description:
                                description: A description for people.
                                type: string
                              flow:
                                description: The name of a flow in `spec.machine.flows`, or of a Flow resource.
                                nullable: true
                                type: string
                              handler:
                                description: The handler.
                                nullable: true
                                type: string
                              name:
                                description: >-
                                  The name of the node, unique among its siblings. Defaults to the name of the
                                  handler or flow.
                                nullable: true
                                type: string
                              once:
                                description: "With a handler or a pipeline: its requests are never sent twice. If their outcome is unknown, a person decides."
                                type: boolean
                              parallel:
                                description: Nodes that run side by side.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              parameters:
                                description: Parameters for the handlers. They override the parameters of the parent node.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              pipeline:
                                description: >-
                                  Handlers that edit one plan in turn, in place of `handler`. The host executes
                                  the plan after the last step.
                                items:
                                  description: A step of a pipeline.
                                  properties:
                                    handler:
                                      description: The handler of the step. Defaults to the name of the step.
                                      nullable: true
                                      type: string
                                    module:
                                      description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                      nullable: true
                                      type: string
                                    name:
                                      description: The name of the step, unique in its pipeline.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    parameters:
                                      description: Parameters for this step. They override all other parameters.
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                  required:
                                  - name
                                  type: object
                                maxItems: 64
                                minItems: 1
                                nullable: true
                                type: array
                              retry:
                                description: How failures of the handlers are retried.
                                properties:
                                  delay:
                                    description: >-
                                      The wait before the next attempt. Defaults to the value of the parent node, and
                                      then to `spec.machine.requeueAfter`.
                                    nullable: true
                                    type: string
                                  threshold:
                                    description: >-
                                      After this number of consecutive failures, the failure is fatal. Defaults to
                                      the value of the parent node. Without one, no number is fatal.
                                    format: int64
                                    minimum: 1.0
                                    nullable: true
                                    type: integer
                                type: object
                              serial:
                                description: Nodes that run one after another.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              stepName:
                                description: The same as `name`.
                                nullable: true
                                type: string
                              timeout:
                                description: The longest time for the node, including waits and retries.
                                nullable: true
                                type: string
                              view:
                                description: How the node is displayed. Defaults to None.
                                enum:
                                - None
                                - CheckList
                                - ObjectDetail
                                type: string
                            type: object
                          nullable: true
                          type: array
                        whenUnfinished:
                          description: >-
                            What happens when the flow is to start while another one is unfinished.
                            Defaults to Finish.
                          enum:
                          - Finish
                          - Cancel
                          - Refuse
                          type: string
                      type: object
                    description: Flows that phases use by name.
                    type: object
                  initialPhase:
                    description: The phase of a new object. Defaults to the first phase.
                    nullable: true
                    type: string
                  moduleUpgrade:
                    description: The module that continues a phase under way when a new module takes over.
                    enum:
                    - NextEntry
                    - Pinned
                    nullable: true
                    type: string
                  phases:
                    description: The phases.
                    items:
                      description: A phase of a machine. It has a tree of handlers, or is stable or terminal.
                      properties:
                        description:
                          description: A description for people.
                          type: string
                        events:
                          description: "Of a stable phase: the events that end it. The first that occurs decides."
                          items:
                            description: "An event that ends a stable phase: either `when` or `handler`."
                            properties:
                              handler:
                                description: A handler. The event occurs when it returns `done`.
                                nullable: true
                                type: string
                              to:
                                description: The next phase.
                                minLength: 1
                                type: string
                              when:
                                description: A CEL expression over `object`. The event occurs when it is true.
                                nullable: true
                                type: string
                            required:
                            - to
                            type: object
                          type: array
                        flow:
                          description: The name of a flow in `spec.machine.flows`, or of a Flow resource.
                          nullable: true
                          type: string
                        handler:
                          description: The handler.
                          nullable: true
                          type: string
                        name:
                          description: The name of the phase. Each phase needs a different name.
                          maxLength: 253
                          minLength: 1
                          type: string
                        next:
                          description: >-
                            Phases that handlers of this phase may choose as `next`. A phase that nothing
                            else leads to must be listed here.
                          items:
                            type: string
                          type: array
                        onDone:
                          description: The next phase when the work is done. Without it the object stays in this phase.
                          nullable: true
                          type: string
                        onError:
                          description: >-
                            The next phase when the work has failed permanently or was cancelled. Without
                            it the object stays in this phase.
                          nullable: true
                          type: string
                        once:
                          description: "With a handler or a pipeline: its requests are never sent twice. If their outcome is unknown, a person decides."
                          type: boolean
                        parallel:
                          description: Nodes that run side by side.
                          items:
                            description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Deeper nodes have the same fields."
                            properties:
                              description:
                                description: A description for people.
                                type: string
                              flow:
                                description: The name of a flow in `spec.machine.flows`, or of a Flow resource.
                                nullable: true
                                type: string
                              handler:
                                description: The handler.
                                nullable: true
                                type: string
                              name:
                                description: >-
                                  The name of the node, unique among its siblings. Defaults to the name of the
                                  handler or flow.
                                nullable: true
                                type: string
                              once:
                                description: "With a handler or a pipeline: its requests are never sent twice. If their outcome is unknown, a person decides."
                                type: boolean
                              parallel:
                                description: Nodes that run side by side.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              parameters:
                                description: Parameters for the handlers. They override the parameters of the parent node.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              pipeline:
                                description: >-
                                  Handlers that edit one plan in turn, in place of `handler`. The host executes
                                  the plan after the last step.
                                items:
                                  description: A step of a pipeline.
                                  properties:
                                    handler:
                                      description: The handler of the step. Defaults to the name of the step.
                                      nullable: true
                                      type: string
                                    module:
                                      description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                      nullable: true
                                      type: string
                                    name:
                                      description: The name of the step, unique in its pipeline.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    parameters:
                                      description: Parameters for this step. They override all other parameters.
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                  required:
                                  - name
                                  type: object
                                maxItems: 64
                                minItems: 1
                                nullable: true
                                type: array
                              retry:
                                description: How failures of the handlers are retried.
                                properties:
                                  delay:
                                    description: >-
                                      The wait before the next attempt. Defaults to the value of the parent node, and
                                      then to `spec.machine.requeueAfter`.
                                    nullable: true
                                    type: string
                                  threshold:
                                    description: >-
                                      After this number of consecutive failures, the failure is fatal. Defaults to
                                      the value of the parent node. Without one, no number is fatal.
                                    format: int64
                                    minimum: 1.0
                                    nullable: true
                                    type: integer
                                type: object
                              serial:
                                description: Nodes that run one after another.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              timeout:
                                description: The longest time for the node, including waits and retries.
                                nullable: true
                                type: string
                              view:
                                description: How the node is displayed. Defaults to None.
                                enum:
                                - None
                                - CheckList
                                - ObjectDetail
                                type: string
                            type: object
                          nullable: true
                          type: array
                        parameters:
                          description: Parameters for the handlers of this phase. They override `spec.parameters`.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        pipeline:
                          description: >-
                            Handlers that edit one plan in turn, in place of `handler`. The host executes
                            the plan after the last step.
                          items:
                            description: A step of a pipeline.
                            properties:
                              handler:
                                description: The handler of the step. Defaults to the name of the step.
                                nullable: true
                                type: string
                              module:
                                description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                nullable: true
                                type: string
                              name:
                                description: The name of the step, unique in its pipeline.
                                maxLength: 253
                                minLength: 1
                                type: string
                              parameters:
                                description: Parameters for this step. They override all other parameters.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                            - name
                            type: object
                          maxItems: 64
                          minItems: 1
                          nullable: true
                          type: array
                        retry:
                          description: How failures of the handlers are retried.
                          properties:
                            delay:
                              description: >-
                                The wait before the next attempt. Defaults to the value of the parent node, and
                                then to `spec.machine.requeueAfter`.
                              nullable: true
                              type: string
                            threshold:
                              description: >-
                                After this number of consecutive failures, the failure is fatal. Defaults to
                                the value of the parent node. Without one, no number is fatal.
                              format: int64
                              minimum: 1.0
                              nullable: true
                              type: integer
                          type: object
                        serial:
                          description: Nodes that run one after another.
                          items:
                            description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Deeper nodes have the same fields."
                            properties:
                              description:
                                description: A description for people.
                                type: string
                              flow:
                                description: The name of a flow in `spec.machine.flows`, or of a Flow resource.
                                nullable: true
                                type: string
                              handler:
                                description: The handler.
                                nullable: true
                                type: string
                              name:
                                description: >-
                                  The name of the node, unique among its siblings. Defaults to the name of the
                                  handler or flow.
                                nullable: true
                                type: string
                              once:
                                description: "With a handler or a pipeline: its requests are never sent twice. If their outcome is unknown, a person decides."
                                type: boolean
                              parallel:
                                description: Nodes that run side by side.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              parameters:
                                description: Parameters for the handlers. They override the parameters of the parent node.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              pipeline:
                                description: >-
                                  Handlers that edit one plan in turn, in place of `handler`. The host executes
                                  the plan after the last step.
                                items:
                                  description: A step of a pipeline.
                                  properties:
                                    handler:
                                      description: The handler of the step. Defaults to the name of the step.
                                      nullable: true
                                      type: string
                                    module:
                                      description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                      nullable: true
                                      type: string
                                    name:
                                      description: The name of the step, unique in its pipeline.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    parameters:
                                      description: Parameters for this step. They override all other parameters.
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                  required:
                                  - name
                                  type: object
                                maxItems: 64
                                minItems: 1
                                nullable: true
                                type: array
                              retry:
                                description: How failures of the handlers are retried.
                                properties:
                                  delay:
                                    description: >-
                                      The wait before the next attempt. Defaults to the value of the parent node, and
                                      then to `spec.machine.requeueAfter`.
                                    nullable: true
                                    type: string
                                  threshold:
                                    description: >-
                                      After this number of consecutive failures, the failure is fatal. Defaults to
                                      the value of the parent node. Without one, no number is fatal.
                                    format: int64
                                    minimum: 1.0
                                    nullable: true
                                    type: integer
                                type: object
                              serial:
                                description: Nodes that run one after another.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              timeout:
                                description: The longest time for the node, including waits and retries.
                                nullable: true
                                type: string
                              view:
                                description: How the node is displayed. Defaults to None.
                                enum:
                                - None
                                - CheckList
                                - ObjectDetail
                                type: string
                            type: object
                          nullable: true
                          type: array
                        stable:
                          description: The object rests in this phase until one of the events occurs.
                          type: boolean
                        terminal:
                          description: The object does not leave this phase.
                          type: boolean
                        timeout:
                          description: The longest time for the phase, including waits and retries.
                          nullable: true
                          type: string
                        upkeep:
                          description: |-
                            Of a stable or terminal phase: the handler that returns the desired set of the object, which keeps its members as they are to be.
                            Without it, changes by others are reported and not corrected. Needs `spec.sets`.
                          nullable: true
                          type: string
                        upkeepPipeline:
                          description: A pipeline in place of `upkeep`.
                          items:
                            description: A step of a pipeline.
                            properties:
                              handler:
                                description: The handler of the step. Defaults to the name of the step.
                                nullable: true
                                type: string
                              module:
                                description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                nullable: true
                                type: string
                              name:
                                description: The name of the step, unique in its pipeline.
                                maxLength: 253
                                minLength: 1
                                type: string
                              parameters:
                                description: Parameters for this step. They override all other parameters.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                            - name
                            type: object
                          maxItems: 64
                          minItems: 1
                          nullable: true
                          type: array
                        view:
                          description: How the phase is displayed. Defaults to None.
                          enum:
                          - None
                          - CheckList
                          - ObjectDetail
                          type: string
                      required:
                      - name
                      type: object
                    maxItems: 64
                    minItems: 1
                    type: array
                  requeueAfter:
                    description: The wait before a failure that is not fatal is retried. Defaults to 1m.
                    nullable: true
                    type: string
                  state:
                    description: Where the state of an object is stored. Defaults to its status.
                    nullable: true
                    properties:
                      in:
                        default: Status
                        description: >-
                          The place of the state. `Status` needs a kind of your own whose schema has the
                          fields below.
                        enum:
                        - Status
                        - ConfigMap
                        - ConfigStore
                        type: string
                      mementoPath:
                        default: .status.memento
                        description: "With `in: Status`, the field with the sealed state that only the host reads."
                        type: string
                      phasePath:
                        default: .status.phase
                        description: "With `in: Status`, the field with the name of the phase."
                        type: string
                      statePath:
                        default: .status.state
                        description: "With `in: Status`, the field with the progress of the nodes."
                        type: string
                    type: object
                required:
                - phases
                type: object
                x-kubernetes-validations:
                - fieldPath: .phases
                  message: each phase must have a name of its own
                  rule: self.phases.all(p, self.phases.exists_one(q, q.name == p.name))
              module:
                description: The WebAssembly component with the handlers.
                properties:
                  configMap:
                    description: A key of a ConfigMap.
                    nullable: true
                    properties:
                      key:
                        default: module.wasm
                        description: The key in `binaryData`.
                        minLength: 1
                        type: string
                      name:
                        description: The name.
                        minLength: 1
                        type: string
                      namespace:
                        description: >-
                          The namespace. Defaults to that of the Configurator. A ClusterConfigurator must
                          state it.
                        type: string
                    required:
                    - name
                    type: object
                  digest:
                    description: "The digest that the module must have: `sha256:` and 64 hexadecimal digits."
                    nullable: true
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  file:
                    description: A file in the module directory of the host.
                    nullable: true
                    type: string
                  oci:
                    description: An artifact in an OCI registry.
                    nullable: true
                    properties:
                      interval:
                        default: 300s
                        description: >-
                          The time between two checks whether the tag has moved; at least 1s. A pinned
                          reference is not checked.
                        type: string
                      pullSecret:
                        description: >-
                          A Secret of type `kubernetes.io/dockerconfigjson` with the credentials for the
                          registry.
                        nullable: true
                        properties:
                          name:
                            description: The name.
                            minLength: 1
                            type: string
                          namespace:
                            description: >-
                              The namespace. Defaults to that of the Configurator. A ClusterConfigurator must
                              state it.
                            type: string
                        required:
                        - name
                        type: object
                      reference:
                        description: >-
                          The reference of the artifact, such as `ghcr.io/team/greeter:1.2`, or
                          `ghcr.io/team/greeter@sha256:…` to pin it.
                        minLength: 1
                        type: string
                    required:
                    - reference
                    type: object
                  rollout:
                    description: How a new module takes over.
                    properties:
                      canary:
                        description: The new module handles some of the objects first.
                        nullable: true
                        properties:
                          duration:
                            default: 600s
                            description: The shortest time before a promotion.
                            type: string
                          maxFaults:
                            default: 5
                            description: >-
                              The highest percentage of faulty runs. The canary is rolled back when it
                              exceeds this.
                            format: int64
                            maximum: 100.0
                            minimum: 0.0
                            type: integer
                          minRuns:
                            default: 20
                            description: >-
                              The least number of finished runs before a promotion; in a machine, of entries
                              of handlers. If it handles fewer objects, one run of each is enough.
                            format: int64
                            minimum: 0.0
                            type: integer
                          percent:
                            default: 10
                            description: The percentage of objects that it handles. A hash of their uids chooses them.
                            format: int64
                            maximum: 99.0
                            minimum: 1.0
                            type: integer
                        type: object
                    type: object
                type: object
                x-kubernetes-validations:
                - message: "a module needs one source: file, configMap or oci"
                  rule: "[has(self.file), has(self.configMap), has(self.oci)].exists_one(named, named)"
                - message: a module in a ConfigMap needs a digest
                  rule: "!has(self.configMap) || has(self.digest)"
              modules:
                additionalProperties:
                  description: "The source of the module: one of `file`, `configMap` and `oci`."
                  properties:
                    configMap:
                      description: A key of a ConfigMap.
                      nullable: true
                      properties:
                        key:
                          default: module.wasm
                          description: The key in `binaryData`.
                          minLength: 1
                          type: string
                        name:
                          description: The name.
                          minLength: 1
                          type: string
                        namespace:
                          description: >-
                            The namespace. Defaults to that of the Configurator. A ClusterConfigurator must
                            state it.
                          type: string
                      required:
                      - name
                      type: object
                    digest:
                      description: "The digest that the module must have: `sha256:` and 64 hexadecimal digits."
                      nullable: true
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    file:
                      description: A file in the module directory of the host.
                      nullable: true
                      type: string
                    oci:
                      description: An artifact in an OCI registry.
                      nullable: true
                      properties:
                        interval:
                          default: 300s
                          description: >-
                            The time between two checks whether the tag has moved; at least 1s. A pinned
                            reference is not checked.
                          type: string
                        pullSecret:
                          description: >-
                            A Secret of type `kubernetes.io/dockerconfigjson` with the credentials for the
                            registry.
                          nullable: true
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to that of the Configurator. A ClusterConfigurator must
                                state it.
                              type: string
                          required:
                          - name
                          type: object
                        reference:
                          description: >-
                            The reference of the artifact, such as `ghcr.io/team/greeter:1.2`, or
                            `ghcr.io/team/greeter@sha256:…` to pin it.
                          minLength: 1
                          type: string
                      required:
                      - reference
                      type: object
                    rollout:
                      description: How a new module takes over.
                      properties:
                        canary:
                          description: The new module handles some of the objects first.
                          nullable: true
                          properties:
                            duration:
                              default: 600s
                              description: The shortest time before a promotion.
                              type: string
                            maxFaults:
                              default: 5
                              description: >-
                                The highest percentage of faulty runs. The canary is rolled back when it
                                exceeds this.
                              format: int64
                              maximum: 100.0
                              minimum: 0.0
                              type: integer
                            minRuns:
                              default: 20
                              description: >-
                                The least number of finished runs before a promotion; in a machine, of entries
                                of handlers. If it handles fewer objects, one run of each is enough.
                              format: int64
                              minimum: 0.0
                              type: integer
                            percent:
                              default: 10
                              description: The percentage of objects that it handles. A hash of their uids chooses them.
                              format: int64
                              maximum: 99.0
                              minimum: 1.0
                              type: integer
                          type: object
                      type: object
                  type: object
                  x-kubernetes-validations:
                  - message: "a module needs one source: file, configMap or oci"
                    rule: "[has(self.file), has(self.configMap), has(self.oci)].exists_one(named, named)"
                  - message: a module in a ConfigMap needs a digest
                    rule: "!has(self.configMap) || has(self.digest)"
                description: >-
                  Further modules by name, for steps of pipelines. At most 16. They share the
                  capabilities and limits, and have no canary.
                maxProperties: 16
                type: object
              parameters:
                default: {}
                description: Parameters that each call receives.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              parametersFrom:
                description: >-
                  ConfigMaps and Secrets with more parameters. A later source overrides an
                  earlier one, and `parameters` overrides them all.
                items:
                  description: "A ConfigMap or a Secret with parameters: one of `configMap` and `secret`."
                  properties:
                    configMap:
                      description: A ConfigMap.
                      nullable: true
                      properties:
                        key:
                          description: A key whose value is a parameter. Defaults to all keys.
                          minLength: 1
                          nullable: true
                          type: string
                        name:
                          description: The name.
                          minLength: 1
                          type: string
                        namespace:
                          description: >-
                            The namespace. Defaults to that of the Configurator. A ClusterConfigurator must
                            state it.
                          type: string
                        optional:
                          description: Whether the Configurator runs without the object, or the key.
                          type: boolean
                        parameter:
                          description: The name of the parameter that has the value of `key`. Defaults to the key.
                          minLength: 1
                          nullable: true
                          type: string
                      required:
                      - name
                      type: object
                    secret:
                      description: A Secret. Its values are kept out of logs, Events, statuses and recordings.
                      nullable: true
                      properties:
                        key:
                          description: A key whose value is a parameter. Defaults to all keys.
                          minLength: 1
                          nullable: true
                          type: string
                        name:
                          description: The name.
                          minLength: 1
                          type: string
                        namespace:
                          description: >-
                            The namespace. Defaults to that of the Configurator. A ClusterConfigurator must
                            state it.
                          type: string
                        optional:
                          description: Whether the Configurator runs without the object, or the key.
                          type: boolean
                        parameter:
                          description: The name of the parameter that has the value of `key`. Defaults to the key.
                          minLength: 1
                          nullable: true
                          type: string
                      required:
                      - name
                      type: object
                  type: object
                  x-kubernetes-validations:
                  - message: must have either a configMap or a secret
                    rule: has(self.configMap) != has(self.secret)
                maxItems: 16
                type: array
              record:
                description: Whether runs are recorded for replay. Defaults to the setting of the host.
                nullable: true
                type: boolean
              retry:
                default:
                  initialDelay: 1s
                  maxAttempts: 10
                  maxDelay: 60s
                description: How failed runs are retried.
                properties:
                  initialDelay:
                    default: 1s
                    description: The wait after the first failure. It doubles with each further one.
                    type: string
                  maxAttempts:
                    default: 10
                    description: The largest number of attempts of a run, the first one included.
                    format: int64
                    maximum: 1000.0
                    minimum: 1.0
                    type: integer
                  maxDelay:
                    default: 60s
                    description: The longest wait between two attempts.
                    type: string
                type: object
              serviceAccountName:
                description: |-
                  The ServiceAccount of the namespace as which the Configurator reads and writes objects. Defaults to `default`. A ClusterConfigurator has
                  none: it acts as the host.
                maxLength: 253
                minLength: 1
                nullable: true
                type: string
              sets:
                description: |-
                  Lets handlers return desired sets: the objects that the handled object is to have. Not valid with batches. Needs a watched kind that
                  may carry a finalizer.
                nullable: true
                properties:
                  adoptedManagers:
                    default:
                    - before-first-apply
                    - helm
                    - kubectl
                    - kubectl-client-side-apply
                    - kubectl-create
                    - cfgr/*/released
                    - ccfgr/*/released
                    description: |-
                      The field managers that give up their fields when an object becomes a member by `on-existing: adopt`, with `*` for any number of
                      characters. The host removes the fields that they have set and the entry does not mention. Other managers keep their fields. The default
                      names those of kubectl and Helm, and those of sets that have released the object.
                    items:
                      type: string
                    maxItems: 64
                    type: array
                  idleAfter:
                    default: 60s
                    description: |-
                      The time without events after which the host keeps only a summary of a complete set in memory. A later change of a member costs one more
                      read of the inventory. At least `1s`.
                    type: string
                  maxEntries:
                    default: 1000
                    description: The most entries of a set. A larger set is refused as a whole.
                    format: int64
                    maximum: 20000.0
                    minimum: 1.0
                    type: integer
                  maxPrunePercent:
                    default: 50
                    description: >-
                      The largest share of the members, in percent, that one change of a set may
                      delete. A larger change is refused as a whole.
                    format: int64
                    maximum: 100.0
                    minimum: 0.0
                    type: integer
                  maxWatches:
                    default: 500
                    description: |-
                      The most watches of members. A watch covers one kind in one namespace. A ClusterConfigurator with members of a kind in 8 namespaces or
                      more has one watch for all namespaces, if RBAC allows it. The host lists everything else every `pollInterval`: kinds and namespaces
                      beyond this number, and those that RBAC does not let it watch.
                    format: int64
                    minimum: 1.0
                    type: integer
                  pollInterval:
                    default: 60s
                    description: |-
                      The time between two reads of members whose changes no watch reports: those in the config store and the secret store, and objects that
                      the host does not watch. Those in the stores that are not ready are read every 5 seconds. At least `1s`.
                    type: string
                  pruneFrom:
                    default: 5
                    description: Fewer members than this may be deleted whatever share they are.
                    format: int64
                    minimum: 0.0
                    type: integer
                  rerunOnMemberChange:
                    default: false
                    description: |-
                      Runs the chain again whenever a member object or its status changes, at most once a second. Set this if a handler derives the status
                      of the owner from its members. By default, progress of a member calls no handler. Requires `spec.chain`.
                    type: boolean
                  undo:
                    description: >-
                      Keeps earlier revisions of each set in the secret store, so that `configurator
                      undo` can restore them.
                    nullable: true
                    properties:
                      keep:
                        default: 5
                        description: The most earlier revisions.
                        format: int64
                        maximum: 100.0
                        minimum: 1.0
                        type: integer
                      maxBytes:
                        default: 262144
                        description: >-
                          The most bytes of all revisions of one set. A revision of more than half this
                          size cannot be restored.
                        format: int64
                        maximum: 524288.0
                        minimum: 1024.0
                        type: integer
                    type: object
                type: object
              suspend:
                default: false
                description: "Suspends the Configurator: no new runs start, except for deletions that a finalizer holds."
                type: boolean
              watch:
                description: The objects to watch.
                properties:
                  apiVersion:
                    description: The API version of the objects, such as `v1` or `apps/v1`.
                    minLength: 1
                    type: string
                  events:
                    default:
                    - Added
                    - Modified
                    description: The events that start runs.
                    items:
                      description: An event that starts runs.
                      enum:
                      - Added
                      - Modified
                      - Deleted
                      type: string
                    type: array
                  excludeNamespaces:
                    default: []
                    description: "Namespaces whose objects are not selected. `*` stands for any number of characters: `kube-*`."
                    items:
                      type: string
                    type: array
                  fieldSelector:
                    default: ""
                    description: A field selector, in the syntax of `kubectl get --field-selector`.
                    type: string
                  fields:
                    default: []
                    description: |-
                      JSONPaths of the fields that the host keeps of each object. Empty keeps all fields but managedFields. Handlers do not receive the other fields,
                      and a change of them starts no run.
                    items:
                      type: string
                    type: array
                  kind:
                    description: The kind, such as `Pod`.
                    minLength: 1
                    type: string
                  labelSelector:
                    default: {}
                    description: Selects objects by their labels. Empty selects all objects.
                    properties:
                      matchExpressions:
                        description: >-
                          matchExpressions is a list of label selector requirements. The requirements are
                          ANDed.
                        items:
                          description: >-
                            A label selector requirement is a selector that contains values, a key, and an
                            operator that relates the key and values.
                          properties:
                            key:
                              description: key is the label key that the selector applies to.
                              type: string
                            operator:
                              description: >-
                                operator represents a key's relationship to a set of values. Valid operators
                                are In, NotIn, Exists and DoesNotExist.
                              type: string
                            values:
                              description: >-
                                values is an array of string values. If the operator is In or NotIn, the values
                                array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                array must be empty. This array is replaced during a strategic merge patch.
                              items:
                                type: string
                              type: array
                          required:
                          - key
                          - operator
                          type: object
                        type: array
                      matchLabels:
                        additionalProperties:
                          type: string
                        description: >-
                          matchLabels is a map of {key,value} pairs. A single {key,value} in the
                          matchLabels map is equivalent to an element of matchExpressions, whose key field is
                          "key", the operator is "In", and the values array contains only "value". The
                          requirements are ANDed.
                        type: object
                    type: object
                  namespaceSelector:
                    default: {}
                    description: >-
                      Selects the namespaces of the objects by their labels. Empty selects all
                      namespaces.
                    properties:
                      matchExpressions:
                        description: >-
                          matchExpressions is a list of label selector requirements. The requirements are
                          ANDed.
                        items:
                          description: >-
                            A label selector requirement is a selector that contains values, a key, and an
                            operator that relates the key and values.
                          properties:
                            key:
                              description: key is the label key that the selector applies to.
                              type: string
                            operator:
                              description: >-
                                operator represents a key's relationship to a set of values. Valid operators
                                are In, NotIn, Exists and DoesNotExist.
                              type: string
                            values:
                              description: >-
                                values is an array of string values. If the operator is In or NotIn, the values
                                array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                array must be empty. This array is replaced during a strategic merge patch.
                              items:
                                type: string
                              type: array
                          required:
                          - key
                          - operator
                          type: object
                        type: array
                      matchLabels:
                        additionalProperties:
                          type: string
                        description: >-
                          matchLabels is a map of {key,value} pairs. A single {key,value} in the
                          matchLabels map is equivalent to an element of matchExpressions, whose key field is
                          "key", the operator is "In", and the values array contains only "value". The
                          requirements are ANDed.
                        type: object
                    type: object
                  namespaces:
                    default: []
                    description: Namespaces of the objects. Empty selects all namespaces.
                    items:
                      type: string
                    type: array
                  related:
                    description: |-
                      Other kinds whose changes start runs, such as the Pods of a ReplicaSet. Only valid in a chain. Each kind needs a capability with the verb
                      `watch`.
                    items:
                      description: A kind whose changes start runs of the watched objects.
                      properties:
                        apiVersion:
                          description: The API version of the related objects, such as `v1` or `apps/v1`.
                          minLength: 1
                          type: string
                        interval:
                          default: 250ms
                          description: >-
                            The time for which the host collects further changes after it has reported one.
                            At least `10ms`.
                          type: string
                        kind:
                          description: The kind, such as `Pod`.
                          minLength: 1
                          type: string
                        relation:
                          default: Owned
                          description: Selects the watched objects that a change affects.
                          enum:
                          - Owned
                          - Adoptable
                          - SameName
                          - Any
                          type: string
                      required:
                      - apiVersion
                      - kind
                      type: object
                    maxItems: 16
                    type: array
                  resyncPeriod:
                    default: 36000s
                    description: >-
                      The longest time between two runs of an object that does not change. `0s`
                      disables resyncs.
                    type: string
                required:
                - apiVersion
                - kind
                type: object
            required:
            - module
            - watch
            type: object
            x-kubernetes-validations:
            - message: must have either a chain or a machine
              rule: has(self.chain) != has(self.machine)
            - fieldPath: .deletion.by
              message: "a finalizer is never placed on Pods, Nodes or Namespaces: use deletion.by: Ledger"
              rule: >-
                self.deletion.by != 'Finalizer' || !(self.watch.apiVersion == 'v1' &&
                self.watch.kind in ['Pod', 'Node', 'Namespace'])
            - fieldPath: .sets
              message: "sets are not valid with batches: a set belongs to one object"
              rule: "!has(self.sets) || !has(self.chain) || !has(self.chain.batch)"
            - fieldPath: .sets
              message: Pods, Nodes and Namespaces cannot own a set, because they may carry no finalizer
              rule: "!has(self.sets) || !(self.watch.apiVersion == 'v1' && self.watch.kind in ['Pod', 'Node', 'Namespace'])"
          status:
            description: The state of a Configurator, as its hosts report it.
            nullable: true
            properties:
              canary:
                description: The canary.
                nullable: true
                properties:
                  awaits:
                    description: What its promotion waits for.
                    type: string
                  digest:
                    description: Its digest.
                    type: string
                  faults:
                    description: How many of them were faulty.
                    format: int64
                    minimum: 0.0
                    type: integer
                  percent:
                    description: The percentage of objects that it handles.
                    format: int64
                    maximum: 255.0
                    minimum: 0.0
                    type: integer
                  runs:
                    description: The number of its finished runs.
                    format: int64
                    minimum: 0.0
                    type: integer
                  since:
                    description: When it started.
                    type: string
                required:
                - digest
                - faults
                - percent
                - runs
                - since
                type: object
              conditions:
                description: >-
                  The conditions Ready, Reconciling, Stalled, ModuleLoaded, Bootstrapped,
                  Degraded and Permitted.
                items:
                  description: >-
                    Condition contains details for one aspect of the current state of this API
                    Resource.
                  properties:
                    lastTransitionTime:
                      description: >-
                        lastTransitionTime is the last time the condition transitioned from one status
                        to another. This should be when the underlying condition changed.  If that is not
                        known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: >-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      type: string
                    observedGeneration:
                      description: >-
                        observedGeneration represents the .metadata.generation that the condition was
                        set based upon. For instance, if .metadata.generation is currently 12, but the
                        .status.conditions[x].observedGeneration is 9, the condition is out of date with
                        respect to the current state of the instance.
                      format: int64
                      type: integer
                    reason:
                      description: >-
                        reason contains a programmatic identifier indicating the reason for the
                        condition's last transition. Producers of specific condition types may define expected
                        values and meanings for this field, and whether the values are considered a
                        guaranteed API. The value should be a CamelCase string. This field may not be empty.
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              counts:
                description: The numbers of objects.
                nullable: true
                properties:
                  delayed:
                    default: 0
                    description: >-
                      Objects that are delayed because a server refused a request for now. They are
                      retried without limit.
                    format: int64
                    minimum: 0.0
                    type: integer
                  failed:
                    description: Objects that failed.
                    format: int64
                    minimum: 0.0
                    type: integer
                  objects:
                    description: Existing objects.
                    format: int64
                    minimum: 0.0
                    type: integer
                required:
                - failed
                - objects
                type: object
              delayed:
                description: >-
                  Objects that are delayed because a server refused a request for now, the newest
                  refusal last; at most 50.
                items:
                  description: |-
                    An object that is delayed because a server refused a request for now, or did not answer. It is retried after a growing wait. This consumes no
                    attempt.
                  properties:
                    kind:
                      description: The kind of fault.
                      type: string
                    message:
                      description: The message of the server.
                      type: string
                    name:
                      description: The name of the object.
                      type: string
                    namespace:
                      description: The namespace of the object. Empty for a cluster-scoped object.
                      type: string
                    refusals:
                      description: The number of consecutive refusals.
                      format: int64
                      minimum: 0.0
                      type: integer
                    request:
                      description: The request that was refused. Empty if it was a request of the host itself.
                      type: string
                    time:
                      description: When it was last refused.
                      type: string
                    uid:
                      description: The uid of the object.
                      type: string
                  required:
                  - kind
                  - message
                  - name
                  - refusals
                  - time
                  - uid
                  type: object
                type: array
              failures:
                description: Objects that failed, the newest last; at most 50.
                items:
                  description: An object that failed. It is processed again at its next change or resync.
                  properties:
                    attempts:
                      description: The number of failed attempts.
                      format: int64
                      minimum: 0.0
                      type: integer
                    kind:
                      description: The kind of fault.
                      type: string
                    message:
                      description: The message.
                      type: string
                    name:
                      description: The name of the object.
                      type: string
                    namespace:
                      description: The namespace of the object. Empty for a cluster-scoped object.
                      type: string
                    request:
                      description: The request that failed. Empty if the handler failed.
                      type: string
                    time:
                      description: When it failed.
                      type: string
                    uid:
                      description: The uid of the object.
                      type: string
                  required:
                  - attempts
                  - kind
                  - message
                  - name
                  - time
                  - uid
                  type: object
                type: array
              hosts:
                description: The report of each host, if several hosts share the objects.
                items:
                  description: The report of one of several hosts on its objects.
                  properties:
                    canary:
                      description: The progress of the canary on this host.
                      nullable: true
                      properties:
                        awaited:
                          description: How many of them have not finished a run of it yet.
                          format: int64
                          minimum: 0.0
                          type: integer
                        digest:
                          description: Its digest.
                          type: string
                        faults:
                          description: How many of them were faulty.
                          format: int64
                          minimum: 0.0
                          type: integer
                        objects:
                          description: The number of objects that it handles there; absent until all objects are known.
                          format: int64
                          minimum: 0.0
                          nullable: true
                          type: integer
                        runs:
                          description: The number of its finished runs there.
                          format: int64
                          minimum: 0.0
                          type: integer
                      required:
                      - awaited
                      - digest
                      - faults
                      - runs
                      type: object
                    counts:
                      description: The numbers of its objects.
                      properties:
                        delayed:
                          default: 0
                          description: >-
                            Objects that are delayed because a server refused a request for now. They are
                            retried without limit.
                          format: int64
                          minimum: 0.0
                          type: integer
                        failed:
                          description: Objects that failed.
                          format: int64
                          minimum: 0.0
                          type: integer
                        objects:
                          description: Existing objects.
                          format: int64
                          minimum: 0.0
                          type: integer
                      required:
                      - failed
                      - objects
                      type: object
                    degraded:
                      description: Why it is degraded, if it is.
                      nullable: true
                      properties:
                        message:
                          description: The message.
                          type: string
                        reason:
                          description: The reason, in CamelCase.
                          type: string
                      required:
                      - message
                      - reason
                      type: object
                    delayed:
                      description: >-
                        Its objects that are delayed because a server refused a request for now, the
                        newest refusal last; at most 50.
                      items:
                        description: |-
                          An object that is delayed because a server refused a request for now, or did not answer. It is retried after a growing wait. This consumes no
                          attempt.
                        properties:
                          kind:
                            description: The kind of fault.
                            type: string
                          message:
                            description: The message of the server.
                            type: string
                          name:
                            description: The name of the object.
                            type: string
                          namespace:
                            description: The namespace of the object. Empty for a cluster-scoped object.
                            type: string
                          refusals:
                            description: The number of consecutive refusals.
                            format: int64
                            minimum: 0.0
                            type: integer
                          request:
                            description: The request that was refused. Empty if it was a request of the host itself.
                            type: string
                          time:
                            description: When it was last refused.
                            type: string
                          uid:
                            description: The uid of the object.
                            type: string
                        required:
                        - kind
                        - message
                        - name
                        - refusals
                        - time
                        - uid
                        type: object
                      type: array
                    failures:
                      description: Its objects that failed, the newest last; at most 50.
                      items:
                        description: An object that failed. It is processed again at its next change or resync.
                        properties:
                          attempts:
                            description: The number of failed attempts.
                            format: int64
                            minimum: 0.0
                            type: integer
                          kind:
                            description: The kind of fault.
                            type: string
                          message:
                            description: The message.
                            type: string
                          name:
                            description: The name of the object.
                            type: string
                          namespace:
                            description: The namespace of the object. Empty for a cluster-scoped object.
                            type: string
                          request:
                            description: The request that failed. Empty if the handler failed.
                            type: string
                          time:
                            description: When it failed.
                            type: string
                          uid:
                            description: The uid of the object.
                            type: string
                        required:
                        - attempts
                        - kind
                        - message
                        - name
                        - time
                        - uid
                        type: object
                      type: array
                    isBootstrapped:
                      description: Whether all objects that existed at its start have settled.
                      type: boolean
                    isListed:
                      description: Whether it has listed its objects.
                      type: boolean
                    moduleDigest:
                      description: |-
                        The digest of the module that its objects have. During a canary, the digest of the stable module. When one host promotes the canary, the
                        others follow.
                      nullable: true
                      type: string
                    name:
                      description: The name of the host in its Leases.
                      type: string
                    observedGeneration:
                      description: The generation that the report describes.
                      format: int64
                      type: integer
                    rolledBack:
                      description: The canary that was rolled back last. The other hosts roll it back as well.
                      nullable: true
                      properties:
                        digest:
                          description: Its digest.
                          type: string
                        message:
                          description: Why.
                          type: string
                      required:
                      - digest
                      - message
                      type: object
                    shards:
                      description: The number of its shards.
                      format: int64
                      maximum: 65535.0
                      minimum: 0.0
                      type: integer
                  required:
                  - counts
                  - isBootstrapped
                  - isListed
                  - name
                  - observedGeneration
                  - shards
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              mode:
                description: How objects pass through the phases.
                enum:
                - Chain
                - Machine
                nullable: true
                type: string
              module:
                description: The first 12 digits of `moduleDigest`, for `kubectl get`.
                nullable: true
                type: string
              moduleDigest:
                description: >-
                  The digest of the module that runs. During a canary, the digest of the stable
                  module.
                nullable: true
                type: string
              observedGeneration:
                description: The generation that the conditions describe.
                format: int64
                nullable: true
                type: integer
              previousModuleDigest:
                description: The digest of the module that ran before.
                nullable: true
                type: string
              rolledBack:
                description: The canary that was rolled back last. It does not become a canary again.
                nullable: true
                properties:
                  digest:
                    description: Its digest.
                    type: string
                  message:
                    description: Why.
                    type: string
                required:
                - digest
                - message
                type: object
            type: object
        required:
        - spec
        title: Configurator
        type: object
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusterconfigurators.configurator.dev
spec:
  group: configurator.dev
  names:
    categories:
    - cfgrs
    kind: ClusterConfigurator
    plural: clusterconfigurators
    shortNames:
    - ccfgr
    singular: clusterconfigurator
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.watch.kind
      name: Watches
      type: string
    - jsonPath: .status.mode
      name: Mode
      type: string
    - jsonPath: .status.module
      name: Module
      type: string
    - jsonPath: .status.counts.objects
      name: Objects
      type: integer
    - jsonPath: .status.counts.failed
      name: Failed
      type: integer
    - jsonPath: .spec.suspend
      name: Suspended
      type: boolean
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: >-
          Declares which objects of the cluster to watch, which module handles them, in
          which phases, and with which capabilities.
        properties:
          spec:
            description: >-
              Declares which objects of the cluster to watch, which module handles them, in
              which phases, and with which capabilities.
            properties:
              capabilities:
                default: {}
                description: >-
                  Rules that grant what requests may do, up to the policy of the host. Requests
                  that no rule grants are refused.
                properties:
                  configstore:
                    description: Rules for requests to the config store.
                    items:
                      description: Grants verbs on keys of the config store.
                      properties:
                        namespaces:
                          description: |-
                            Namespaces whose partitions the rule is for, by their full names. Only in a ClusterConfigurator. Defaults to the Configurator's own
                            partition. In a policy, `*` stands for any number of characters.
                          items:
                            type: string
                          type: array
                        prefixes:
                          description: Prefixes of keys, such as `resources/pod/`.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: Verbs. A `put` needs `update`.
                          items:
                            description: A verb on keys of the config store.
                            enum:
                            - get
                            - create
                            - update
                            - delete
                            type: string
                          type: array
                      required:
                      - prefixes
                      - verbs
                      type: object
                    type: array
                  extension:
                    description: Rules for requests to extensions of the host.
                    items:
                      description: >-
                        Grants verbs on targets of extensions, which the embedder of the host adds. In
                        each list, `*` stands for any number of characters.
                      properties:
                        extensions:
                          description: Names of extensions.
                          items:
                            type: string
                          type: array
                        targets:
                          description: "Targets: addresses within the extension."
                          items:
                            type: string
                          type: array
                        verbs:
                          description: Verbs of the extension.
                          items:
                            type: string
                          type: array
                      required:
                      - extensions
                      - targets
                      - verbs
                      type: object
                    type: array
                  http:
                    description: Rules for HTTP requests.
                    items:
                      description: Grants methods on HTTP hosts.
                      properties:
                        hosts:
                          description: >-
                            Host names, with `:port` unless it is the default port of the scheme. `*`
                            stands for any number of characters.
                          items:
                            type: string
                          type: array
                        methods:
                          description: Methods, in upper case.
                          items:
                            type: string
                          type: array
                      required:
                      - hosts
                      - methods
                      type: object
                    type: array
                  kubernetes:
                    description: Rules for requests to the Kubernetes API.
                    items:
                      description: |-
                        Grants verbs on Kubernetes resources. In each list, `*` stands for any number of characters, and an empty list matches nothing. Patterns do not
                        match the API groups of RBAC, admission, certificates, the definitions of kinds and configurator.dev, nor subresources such as
                        `pods/exec` and `serviceaccounts/token`: name them in full.
                      properties:
                        apiGroups:
                          description: API groups. "" is the core group.
                          items:
                            type: string
                          type: array
                        names:
                          description: Names of objects. Defaults to all.
                          items:
                            type: string
                          type: array
                        namespaces:
                          description: Namespaces. `*` grants all namespaces, and cluster-scoped resources.
                          items:
                            type: string
                          type: array
                        resources:
                          description: Resources, by their plural names, such as `configmaps`.
                          items:
                            type: string
                          type: array
                        subresources:
                          description: >-
                            Subresources, such as `status`. If there are any, the rule does not grant the
                            resource itself.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: >-
                            Verbs. With the verb `watch`, a handler of a machine may wait for changes of
                            objects.
                          items:
                            description: A verb on Kubernetes resources.
                            enum:
                            - get
                            - list
                            - patch
                            - delete
                            - create
                            - replace
                            - apply
                            - watch
                            type: string
                          type: array
                      required:
                      - apiGroups
                      - resources
                      - verbs
                      type: object
                    type: array
                  secretstore:
                    description: Rules for requests to the secret store.
                    items:
                      description: Grants verbs on secrets of the secret store.
                      properties:
                        names:
                          description: Names of secrets. `*` stands for any number of characters.
                          items:
                            type: string
                          type: array
                        namespaces:
                          description: |-
                            Namespaces whose partitions the rule is for, by their full names. Only in a ClusterConfigurator. Defaults to the Configurator's own
                            partition. In a policy, `*` stands for any number of characters.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: Verbs.
                          items:
                            description: A verb on secrets of the secret store.
                            enum:
                            - get
                            - create
                            - update
                            - delete
                            type: string
                          type: array
                      required:
                      - names
                      - verbs
                      type: object
                    type: array
                type: object
              chain:
                description: Phases that each run passes, one after another. Set either this or `machine`.
                nullable: true
                properties:
                  batch:
                    description: "Handlers receive a batch: a list of objects. Without this field they receive one object."
                    nullable: true
                    properties:
                      maxDelay:
                        default: 200ms
                        description: The longest time that an object waits for others to join its batch.
                        type: string
                      maxSize:
                        default: 100
                        description: The largest number of objects in a batch.
                        format: int64
                        maximum: 10000.0
                        minimum: 1.0
                        type: integer
                    type: object
                  phases:
                    description: The phases, in their order. The first one is the root phase.
                    items:
                      description: A phase of a chain.
                      properties:
                        handler:
                          description: The handler of the phase. Defaults to the name of the phase.
                          nullable: true
                          type: string
                        name:
                          description: The name of the phase. Each phase of the chain needs a different name.
                          maxLength: 253
                          minLength: 1
                          type: string
                        pipeline:
                          description: >-
                            Handlers that edit one plan in turn, in place of `handler`. The host executes
                            the plan after the last step.
                          items:
                            description: A step of a pipeline.
                            properties:
                              handler:
                                description: The handler of the step. Defaults to the name of the step.
                                nullable: true
                                type: string
                              module:
                                description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                nullable: true
                                type: string
                              name:
                                description: The name of the step, unique in its pipeline.
                                maxLength: 253
                                minLength: 1
                                type: string
                              parameters:
                                description: Parameters for this step. They override all other parameters.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                            - name
                            type: object
                          maxItems: 64
                          minItems: 1
                          nullable: true
                          type: array
                      required:
                      - name
                      type: object
                    maxItems: 64
                    minItems: 1
                    type: array
                required:
                - phases
                type: object
                x-kubernetes-validations:
                - fieldPath: .phases
                  message: each phase must have a name of its own
                  rule: self.phases.all(p, self.phases.exists_one(q, q.name == p.name))
              concurrency:
                default: 4
                description: The largest number of runs at a time, and of requests of one run at a time.
                format: int64
                maximum: 1024.0
                minimum: 1.0
                type: integer
              deletion:
                default:
                  by: Ledger
                  phases: []
                  sets: Block
                  timeout: 600s
                description: How the deletion of objects is handled.
                properties:
                  by:
                    default: Ledger
                    description: How the host learns of deletions.
                    enum:
                    - Ledger
                    - Finalizer
                    type: string
                  phases:
                    default: []
                    description: "The chain that a deleted object passes. Empty: deletions are not handled."
                    items:
                      description: A phase of a chain.
                      properties:
                        handler:
                          description: The handler of the phase. Defaults to the name of the phase.
                          nullable: true
                          type: string
                        name:
                          description: The name of the phase. Each phase of the chain needs a different name.
                          maxLength: 253
                          minLength: 1
                          type: string
                        pipeline:
                          description: >-
                            Handlers that edit one plan in turn, in place of `handler`. The host executes
                            the plan after the last step.
                          items:
                            description: A step of a pipeline.
                            properties:
                              handler:
                                description: The handler of the step. Defaults to the name of the step.
                                nullable: true
                                type: string
                              module:
                                description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                nullable: true
                                type: string
                              name:
                                description: The name of the step, unique in its pipeline.
                                maxLength: 253
                                minLength: 1
                                type: string
                              parameters:
                                description: Parameters for this step. They override all other parameters.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                            - name
                            type: object
                          maxItems: 64
                          minItems: 1
                          nullable: true
                          type: array
                      required:
                      - name
                      type: object
                    maxItems: 64
                    type: array
                  sets:
                    default: Block
                    description: What happens with the sets when the Configurator itself is deleted.
                    enum:
                    - Block
                    - Delete
                    - Orphan
                    type: string
                  timeout:
                    default: 600s
                    description: The longest time that a finalizer holds an object.
                    type: string
                type: object
              instancePolicy:
                default: Fresh
                description: "How long an instance of the module is used: for one call (`Fresh`), or for `limits.instanceCalls` of them (`Reuse`)."
                enum:
                - Fresh
                - Reuse
                type: string
              limits:
                default:
                  deadline: 1s
                  inputSize: 4Mi
                  instanceCalls: 100
                  memory: 64Mi
                  outputSize: 1Mi
                  requests: 1000
                description: Limits of each call of a handler.
                properties:
                  deadline:
                    default: 1s
                    description: CPU time of a call. A call may take ten times as long in wall time.
                    type: string
                  inputSize:
                    default: 4Mi
                    description: Size of the input of a call.
                    pattern: ^[0-9]+(Ki|Mi|Gi)?$
                    type: string
                  instanceCalls:
                    default: 100
                    description: "With `instancePolicy: Reuse`, the number of calls that an instance serves before it is replaced."
                    format: int64
                    maximum: 1000000.0
                    minimum: 1.0
                    type: integer
                  memory:
                    default: 64Mi
                    description: Linear memory of an instance, such as `64Mi`.
                    pattern: ^[0-9]+(Ki|Mi|Gi)?$
                    type: string
                  outputSize:
                    default: 1Mi
                    description: Size of the output of a call.
                    pattern: ^[0-9]+(Ki|Mi|Gi)?$
                    type: string
                  requests:
                    default: 1000
                    description: The largest number of requests in the output of a call.
                    format: int64
                    maximum: 100000.0
                    minimum: 1.0
                    type: integer
                type: object
              machine:
                description: "A state machine: each object is in one of its phases, and its progress is persisted. Set either this or `chain`."
                nullable: true
                properties:
                  checkpointInterval:
                    description: >-
                      The longest time for which the state is not stored while entries follow one
                      another. A crash repeats these entries. Defaults to 0s.
                    nullable: true
                    type: string
                  errorCodes:
                    additionalProperties:
                      description: How errors with a code are handled.
                      properties:
                        action:
                          description: Who acts. Defaults to Manual.
                          enum:
                          - Manual
                          - Remediate
                          type: string
                        attempts:
                          description: "With Remediate: how often the handler may run for one leaf. After that a person must act."
                          format: int64
                          maximum: 1000.0
                          minimum: 1.0
                          nullable: true
                          type: integer
                        guidance:
                          description: >-
                            Guidance for a person, in Markdown. It is shown in the status, in Events and by
                            the program.
                          type: string
                        handler:
                          description: "With Remediate: the handler that runs before the failed one is entered again."
                          nullable: true
                          type: string
                      type: object
                    description: How errors of handlers are handled, by code.
                    type: object
                  flows:
                    additionalProperties:
                      description: A named sequence of steps, in `spec.machine.flows` or in a Flow resource.
                      properties:
                        flowName:
                          description: >-
                            The name of the flow. Defaults to the key in `spec.machine.flows` or the name
                            of the resource.
                          nullable: true
                          type: string
                        recoverFrom:
                          description: The step where a flow continues when it is resumed.
                          enum:
                          - FailedStep
                          - FirstStep
                          nullable: true
                          type: string
                        recoverFromFirstStep:
                          description: "True means `recoverFrom: FirstStep`, false means `recoverFrom: FailedStep`."
                          nullable: true
                          type: boolean
                        serial:
                          description: The steps. Set either this or `steps`.
                          items:
                            description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Deeper nodes have the same fields."
                            properties:
                              description:
                                description: A description for people.
                                type: string
                              flow:
                                description: The name of a flow in `spec.machine.flows`, or of a Flow resource.
                                nullable: true
                                type: string
                              handler:
                                description: The handler.
                                nullable: true
                                type: string
                              name:
                                description: >-
                                  The name of the node, unique among its siblings. Defaults to the name of the
                                  handler or flow.
                                nullable: true
                                type: string
                              once:
                                description: "With a handler or a pipeline: its requests are never sent twice. If their outcome is unknown, a person decides."
                                type: boolean
                              parallel:
                                description: Nodes that run side by side.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              parameters:
                                description: Parameters for the handlers. They override the parameters of the parent node.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              pipeline:
                                description: >-
                                  Handlers that edit one plan in turn, in place of `handler`. The host executes
                                  the plan after the last step.
                                items:
                                  description: A step of a pipeline.
                                  properties:
                                    handler:
                                      description: The handler of the step. Defaults to the name of the step.
                                      nullable: true
                                      type: string
                                    module:
                                      description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                      nullable: true
                                      type: string
                                    name:
                                      description: The name of the step, unique in its pipeline.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    parameters:
                                      description: Parameters for this step. They override all other parameters.
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                  required:
                                  - name
                                  type: object
                                maxItems: 64
                                minItems: 1
                                nullable: true
                                type: array
                              retry:
                                description: How failures of the handlers are retried.
                                properties:
                                  delay:
                                    description: >-
                                      The wait before the next attempt. Defaults to the value of the parent node, and
                                      then to `spec.machine.requeueAfter`.
                                    nullable: true
                                    type: string
                                  threshold:
                                    description: >-
                                      After this number of consecutive failures, the failure is fatal. Defaults to
                                      the value of the parent node. Without one, no number is fatal.
                                    format: int64
                                    minimum: 1.0
                                    nullable: true
                                    type: integer
                                type: object
                              serial:
                                description: Nodes that run one after another.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              timeout:
                                description: The longest time for the node, including waits and retries.
                                nullable: true
                                type: string
                              view:
                                description: How the node is displayed. Defaults to None.
                                enum:
                                - None
                                - CheckList
                                - ObjectDetail
                                type: string
                            type: object
                          nullable: true
                          type: array
                        steps:
                          description: >-
                            The steps, each with `stepName` and the handler `className`, which defaults to
                            `stepName`.
                          items:
                            description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Deeper nodes have the same fields."
                            properties:
                              className:
                                description: The same as `handler`. Defaults to `stepName`.
                                nullable: true
                                type: string
                              description:
                                description: A description for people.
                                type: string
                              flow:
                                description: The name of a flow in `spec.machine.flows`, or of a Flow resource.
                                nullable: true
                                type: string
                              handler:
                                description: The handler.
                                nullable: true
                                type: string
                              name:
                                description: >-
                                  The name of the node, unique among its siblings. Defaults to the name of the
                                  handler or flow.
                                nullable: true
                                type: string
                              once:
                                description: "With a handler or a pipeline: its requests are never sent twice. If their outcome is unknown, a person decides."
                                type: boolean
                              parallel:
                                description: Nodes that run side by side.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              parameters:
                                description: Parameters for the handlers. They override the parameters of the parent node.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              pipeline:
                                description: >-
                                  Handlers that edit one plan in turn, in place of `handler`. The host executes
                                  the plan after the last step.
                                items:
                                  description: A step of a pipeline.
                                  properties:
                                    handler:
                                      description: The handler of the step. Defaults to the name of the step.
                                      nullable: true
                                      type: string
                                    module:
                                      description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                      nullable: true
                                      type: string
                                    name:
                                      description: The name of the step, unique in its pipeline.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    parameters:
                                      description: Parameters for this step. They override all other parameters.
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                  required:
                                  - name
                                  type: object
                                maxItems: 64
                                minItems: 1
                                nullable: true
                                type: array
                              retry:
                                description: How failures of the handlers are retried.
                                properties:
                                  delay:
                                    description: >-
                                      The wait before the next attempt. Defaults to the value of the parent node, and
                                      then to `spec.machine.requeueAfter`.
                                    nullable: true
                                    type: string
                                  threshold:
                                    description: >-
                                      After this number of consecutive failures, the failure is fatal. Defaults to
                                      the value of the parent node. Without one, no number is fatal.
                                    format: int64
                                    minimum: 1.0
                                    nullable: true
                                    type: integer
                                type: object
                              serial:
                                description: Nodes that run one after another.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              stepName:
                                description: The same as `name`.
                                nullable: true
                                type: string
                              timeout:
                                description: The longest time for the node, including waits and retries.
                                nullable: true
                                type: string
                              view:
                                description: How the node is displayed. Defaults to None.
                                enum:
                                - None
                                - CheckList
                                - ObjectDetail
                                type: string
                            type: object
                          nullable: true
                          type: array
                        whenUnfinished:
                          description: >-
                            What happens when the flow is to start while another one is unfinished.
                            Defaults to Finish.
                          enum:
                          - Finish
                          - Cancel
                          - Refuse
                          type: string
                      type: object
                    description: Flows that phases use by name.
                    type: object
                  initialPhase:
                    description: The phase of a new object. Defaults to the first phase.
                    nullable: true
                    type: string
                  moduleUpgrade:
                    description: The module that continues a phase under way when a new module takes over.
                    enum:
                    - NextEntry
                    - Pinned
                    nullable: true
                    type: string
                  phases:
                    description: The phases.
                    items:
                      description: A phase of a machine. It has a tree of handlers, or is stable or terminal.
                      properties:
                        description:
                          description: A description for people.
                          type: string
                        events:
                          description: "Of a stable phase: the events that end it. The first that occurs decides."
                          items:
                            description: "An event that ends a stable phase: either `when` or `handler`."
                            properties:
                              handler:
                                description: A handler. The event occurs when it returns `done`.
                                nullable: true
                                type: string
                              to:
                                description: The next phase.
                                minLength: 1
                                type: string
                              when:
                                description: A CEL expression over `object`. The event occurs when it is true.
                                nullable: true
                                type: string
                            required:
                            - to
                            type: object
                          type: array
                        flow:
                          description: The name of a flow in `spec.machine.flows`, or of a Flow resource.
                          nullable: true
                          type: string
                        handler:
                          description: The handler.
                          nullable: true
                          type: string
                        name:
                          description: The name of the phase. Each phase needs a different name.
                          maxLength: 253
                          minLength: 1
                          type: string
                        next:
                          description: >-
                            Phases that handlers of this phase may choose as `next`. A phase that nothing
                            else leads to must be listed here.
                          items:
                            type: string
                          type: array
                        onDone:
                          description: The next phase when the work is done. Without it the object stays in this phase.
                          nullable: true
                          type: string
                        onError:
                          description: >-
                            The next phase when the work has failed permanently or was cancelled. Without
                            it the object stays in this phase.
                          nullable: true
                          type: string
                        once:
                          description: "With a handler or a pipeline: its requests are never sent twice. If their outcome is unknown, a person decides."
                          type: boolean
                        parallel:
                          description: Nodes that run side by side.
                          items:
                            description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Deeper nodes have the same fields."
                            properties:
                              description:
                                description: A description for people.
                                type: string
                              flow:
                                description: The name of a flow in `spec.machine.flows`, or of a Flow resource.
                                nullable: true
                                type: string
                              handler:
                                description: The handler.
                                nullable: true
                                type: string
                              name:
                                description: >-
                                  The name of the node, unique among its siblings. Defaults to the name of the
                                  handler or flow.
                                nullable: true
                                type: string
                              once:
                                description: "With a handler or a pipeline: its requests are never sent twice. If their outcome is unknown, a person decides."
                                type: boolean
                              parallel:
                                description: Nodes that run side by side.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              parameters:
                                description: Parameters for the handlers. They override the parameters of the parent node.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              pipeline:
                                description: >-
                                  Handlers that edit one plan in turn, in place of `handler`. The host executes
                                  the plan after the last step.
                                items:
                                  description: A step of a pipeline.
                                  properties:
                                    handler:
                                      description: The handler of the step. Defaults to the name of the step.
                                      nullable: true
                                      type: string
                                    module:
                                      description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                      nullable: true
                                      type: string
                                    name:
                                      description: The name of the step, unique in its pipeline.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    parameters:
                                      description: Parameters for this step. They override all other parameters.
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                  required:
                                  - name
                                  type: object
                                maxItems: 64
                                minItems: 1
                                nullable: true
                                type: array
                              retry:
                                description: How failures of the handlers are retried.
                                properties:
                                  delay:
                                    description: >-
                                      The wait before the next attempt. Defaults to the value of the parent node, and
                                      then to `spec.machine.requeueAfter`.
                                    nullable: true
                                    type: string
                                  threshold:
                                    description: >-
                                      After this number of consecutive failures, the failure is fatal. Defaults to
                                      the value of the parent node. Without one, no number is fatal.
                                    format: int64
                                    minimum: 1.0
                                    nullable: true
                                    type: integer
                                type: object
                              serial:
                                description: Nodes that run one after another.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              timeout:
                                description: The longest time for the node, including waits and retries.
                                nullable: true
                                type: string
                              view:
                                description: How the node is displayed. Defaults to None.
                                enum:
                                - None
                                - CheckList
                                - ObjectDetail
                                type: string
                            type: object
                          nullable: true
                          type: array
                        parameters:
                          description: Parameters for the handlers of this phase. They override `spec.parameters`.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        pipeline:
                          description: >-
                            Handlers that edit one plan in turn, in place of `handler`. The host executes
                            the plan after the last step.
                          items:
                            description: A step of a pipeline.
                            properties:
                              handler:
                                description: The handler of the step. Defaults to the name of the step.
                                nullable: true
                                type: string
                              module:
                                description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                nullable: true
                                type: string
                              name:
                                description: The name of the step, unique in its pipeline.
                                maxLength: 253
                                minLength: 1
                                type: string
                              parameters:
                                description: Parameters for this step. They override all other parameters.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                            - name
                            type: object
                          maxItems: 64
                          minItems: 1
                          nullable: true
                          type: array
                        retry:
                          description: How failures of the handlers are retried.
                          properties:
                            delay:
                              description: >-
                                The wait before the next attempt. Defaults to the value of the parent node, and
                                then to `spec.machine.requeueAfter`.
                              nullable: true
                              type: string
                            threshold:
                              description: >-
                                After this number of consecutive failures, the failure is fatal. Defaults to
                                the value of the parent node. Without one, no number is fatal.
                              format: int64
                              minimum: 1.0
                              nullable: true
                              type: integer
                          type: object
                        serial:
                          description: Nodes that run one after another.
                          items:
                            description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Deeper nodes have the same fields."
                            properties:
                              description:
                                description: A description for people.
                                type: string
                              flow:
                                description: The name of a flow in `spec.machine.flows`, or of a Flow resource.
                                nullable: true
                                type: string
                              handler:
                                description: The handler.
                                nullable: true
                                type: string
                              name:
                                description: >-
                                  The name of the node, unique among its siblings. Defaults to the name of the
                                  handler or flow.
                                nullable: true
                                type: string
                              once:
                                description: "With a handler or a pipeline: its requests are never sent twice. If their outcome is unknown, a person decides."
                                type: boolean
                              parallel:
                                description: Nodes that run side by side.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              parameters:
                                description: Parameters for the handlers. They override the parameters of the parent node.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              pipeline:
                                description: >-
                                  Handlers that edit one plan in turn, in place of `handler`. The host executes
                                  the plan after the last step.
                                items:
                                  description: A step of a pipeline.
                                  properties:
                                    handler:
                                      description: The handler of the step. Defaults to the name of the step.
                                      nullable: true
                                      type: string
                                    module:
                                      description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                      nullable: true
                                      type: string
                                    name:
                                      description: The name of the step, unique in its pipeline.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    parameters:
                                      description: Parameters for this step. They override all other parameters.
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                  required:
                                  - name
                                  type: object
                                maxItems: 64
                                minItems: 1
                                nullable: true
                                type: array
                              retry:
                                description: How failures of the handlers are retried.
                                properties:
                                  delay:
                                    description: >-
                                      The wait before the next attempt. Defaults to the value of the parent node, and
                                      then to `spec.machine.requeueAfter`.
                                    nullable: true
                                    type: string
                                  threshold:
                                    description: >-
                                      After this number of consecutive failures, the failure is fatal. Defaults to
                                      the value of the parent node. Without one, no number is fatal.
                                    format: int64
                                    minimum: 1.0
                                    nullable: true
                                    type: integer
                                type: object
                              serial:
                                description: Nodes that run one after another.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              timeout:
                                description: The longest time for the node, including waits and retries.
                                nullable: true
                                type: string
                              view:
                                description: How the node is displayed. Defaults to None.
                                enum:
                                - None
                                - CheckList
                                - ObjectDetail
                                type: string
                            type: object
                          nullable: true
                          type: array
                        stable:
                          description: The object rests in this phase until one of the events occurs.
                          type: boolean
                        terminal:
                          description: The object does not leave this phase.
                          type: boolean
                        timeout:
                          description: The longest time for the phase, including waits and retries.
                          nullable: true
                          type: string
                        upkeep:
                          description: |-
                            Of a stable or terminal phase: the handler that returns the desired set of the object, which keeps its members as they are to be.
                            Without it, changes by others are reported and not corrected. Needs `spec.sets`.
                          nullable: true
                          type: string
                        upkeepPipeline:
                          description: A pipeline in place of `upkeep`.
                          items:
                            description: A step of a pipeline.
                            properties:
                              handler:
                                description: The handler of the step. Defaults to the name of the step.
                                nullable: true
                                type: string
                              module:
                                description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                nullable: true
                                type: string
                              name:
                                description: The name of the step, unique in its pipeline.
                                maxLength: 253
                                minLength: 1
                                type: string
                              parameters:
                                description: Parameters for this step. They override all other parameters.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                            - name
                            type: object
                          maxItems: 64
                          minItems: 1
                          nullable: true
                          type: array
                        view:
                          description: How the phase is displayed. Defaults to None.
                          enum:
                          - None
                          - CheckList
                          - ObjectDetail
                          type: string
                      required:
                      - name
                      type: object
                    maxItems: 64
                    minItems: 1
                    type: array
                  requeueAfter:
                    description: The wait before a failure that is not fatal is retried. Defaults to 1m.
                    nullable: true
                    type: string
                  state:
                    description: Where the state of an object is stored. Defaults to its status.
                    nullable: true
                    properties:
                      in:
                        default: Status
                        description: >-
                          The place of the state. `Status` needs a kind of your own whose schema has the
                          fields below.
                        enum:
                        - Status
                        - ConfigMap
                        - ConfigStore
                        type: string
                      mementoPath:
                        default: .status.memento
                        description: "With `in: Status`, the field with the sealed state that only the host reads."
                        type: string
                      phasePath:
                        default: .status.phase
                        description: "With `in: Status`, the field with the name of the phase."
                        type: string
                      statePath:
                        default: .status.state
                        description: "With `in: Status`, the field with the progress of the nodes."
                        type: string
                    type: object
                required:
                - phases
                type: object
                x-kubernetes-validations:
                - fieldPath: .phases
                  message: each phase must have a name of its own
                  rule: self.phases.all(p, self.phases.exists_one(q, q.name == p.name))
              module:
                description: The WebAssembly component with the handlers.
                properties:
                  configMap:
                    description: A key of a ConfigMap.
                    nullable: true
                    properties:
                      key:
                        default: module.wasm
                        description: The key in `binaryData`.
                        minLength: 1
                        type: string
                      name:
                        description: The name.
                        minLength: 1
                        type: string
                      namespace:
                        description: >-
                          The namespace. Defaults to that of the Configurator. A ClusterConfigurator must
                          state it.
                        type: string
                    required:
                    - name
                    type: object
                  digest:
                    description: "The digest that the module must have: `sha256:` and 64 hexadecimal digits."
                    nullable: true
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  file:
                    description: A file in the module directory of the host.
                    nullable: true
                    type: string
                  oci:
                    description: An artifact in an OCI registry.
                    nullable: true
                    properties:
                      interval:
                        default: 300s
                        description: >-
                          The time between two checks whether the tag has moved; at least 1s. A pinned
                          reference is not checked.
                        type: string
                      pullSecret:
                        description: >-
                          A Secret of type `kubernetes.io/dockerconfigjson` with the credentials for the
                          registry.
                        nullable: true
                        properties:
                          name:
                            description: The name.
                            minLength: 1
                            type: string
                          namespace:
                            description: >-
                              The namespace. Defaults to that of the Configurator. A ClusterConfigurator must
                              state it.
                            type: string
                        required:
                        - name
                        type: object
                      reference:
                        description: >-
                          The reference of the artifact, such as `ghcr.io/team/greeter:1.2`, or
                          `ghcr.io/team/greeter@sha256:…` to pin it.
                        minLength: 1
                        type: string
                    required:
                    - reference
                    type: object
                  rollout:
                    description: How a new module takes over.
                    properties:
                      canary:
                        description: The new module handles some of the objects first.
                        nullable: true
                        properties:
                          duration:
                            default: 600s
                            description: The shortest time before a promotion.
                            type: string
                          maxFaults:
                            default: 5
                            description: >-
                              The highest percentage of faulty runs. The canary is rolled back when it
                              exceeds this.
                            format: int64
                            maximum: 100.0
                            minimum: 0.0
                            type: integer
                          minRuns:
                            default: 20
                            description: >-
                              The least number of finished runs before a promotion; in a machine, of entries
                              of handlers. If it handles fewer objects, one run of each is enough.
                            format: int64
                            minimum: 0.0
                            type: integer
                          percent:
                            default: 10
                            description: The percentage of objects that it handles. A hash of their uids chooses them.
                            format: int64
                            maximum: 99.0
                            minimum: 1.0
                            type: integer
                        type: object
                    type: object
                type: object
                x-kubernetes-validations:
                - message: "a module needs one source: file, configMap or oci"
                  rule: "[has(self.file), has(self.configMap), has(self.oci)].exists_one(named, named)"
                - message: a module in a ConfigMap needs a digest
                  rule: "!has(self.configMap) || has(self.digest)"
              modules:
                additionalProperties:
                  description: "The source of the module: one of `file`, `configMap` and `oci`."
                  properties:
                    configMap:
                      description: A key of a ConfigMap.
                      nullable: true
                      properties:
                        key:
                          default: module.wasm
                          description: The key in `binaryData`.
                          minLength: 1
                          type: string
                        name:
                          description: The name.
                          minLength: 1
                          type: string
                        namespace:
                          description: >-
                            The namespace. Defaults to that of the Configurator. A ClusterConfigurator must
                            state it.
                          type: string
                      required:
                      - name
                      type: object
                    digest:
                      description: "The digest that the module must have: `sha256:` and 64 hexadecimal digits."
                      nullable: true
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    file:
                      description: A file in the module directory of the host.
                      nullable: true
                      type: string
                    oci:
                      description: An artifact in an OCI registry.
                      nullable: true
                      properties:
                        interval:
                          default: 300s
                          description: >-
                            The time between two checks whether the tag has moved; at least 1s. A pinned
                            reference is not checked.
                          type: string
                        pullSecret:
                          description: >-
                            A Secret of type `kubernetes.io/dockerconfigjson` with the credentials for the
                            registry.
                          nullable: true
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to that of the Configurator. A ClusterConfigurator must
                                state it.
                              type: string
                          required:
                          - name
                          type: object
                        reference:
                          description: >-
                            The reference of the artifact, such as `ghcr.io/team/greeter:1.2`, or
                            `ghcr.io/team/greeter@sha256:…` to pin it.
                          minLength: 1
                          type: string
                      required:
                      - reference
                      type: object
                    rollout:
                      description: How a new module takes over.
                      properties:
                        canary:
                          description: The new module handles some of the objects first.
                          nullable: true
                          properties:
                            duration:
                              default: 600s
                              description: The shortest time before a promotion.
                              type: string
                            maxFaults:
                              default: 5
                              description: >-
                                The highest percentage of faulty runs. The canary is rolled back when it
                                exceeds this.
                              format: int64
                              maximum: 100.0
                              minimum: 0.0
                              type: integer
                            minRuns:
                              default: 20
                              description: >-
                                The least number of finished runs before a promotion; in a machine, of entries
                                of handlers. If it handles fewer objects, one run of each is enough.
                              format: int64
                              minimum: 0.0
                              type: integer
                            percent:
                              default: 10
                              description: The percentage of objects that it handles. A hash of their uids chooses them.
                              format: int64
                              maximum: 99.0
                              minimum: 1.0
                              type: integer
                          type: object
                      type: object
                  type: object
                  x-kubernetes-validations:
                  - message: "a module needs one source: file, configMap or oci"
                    rule: "[has(self.file), has(self.configMap), has(self.oci)].exists_one(named, named)"
                  - message: a module in a ConfigMap needs a digest
                    rule: "!has(self.configMap) || has(self.digest)"
                description: >-
                  Further modules by name, for steps of pipelines. At most 16. They share the
                  capabilities and limits, and have no canary.
                maxProperties: 16
                type: object
              parameters:
                default: {}
                description: Parameters that each call receives.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              parametersFrom:
                description: >-
                  ConfigMaps and Secrets with more parameters. A later source overrides an
                  earlier one, and `parameters` overrides them all.
                items:
                  description: "A ConfigMap or a Secret with parameters: one of `configMap` and `secret`."
                  properties:
                    configMap:
                      description: A ConfigMap.
                      nullable: true
                      properties:
                        key:
                          description: A key whose value is a parameter. Defaults to all keys.
                          minLength: 1
                          nullable: true
                          type: string
                        name:
                          description: The name.
                          minLength: 1
                          type: string
                        namespace:
                          description: >-
                            The namespace. Defaults to that of the Configurator. A ClusterConfigurator must
                            state it.
                          type: string
                        optional:
                          description: Whether the Configurator runs without the object, or the key.
                          type: boolean
                        parameter:
                          description: The name of the parameter that has the value of `key`. Defaults to the key.
                          minLength: 1
                          nullable: true
                          type: string
                      required:
                      - name
                      type: object
                    secret:
                      description: A Secret. Its values are kept out of logs, Events, statuses and recordings.
                      nullable: true
                      properties:
                        key:
                          description: A key whose value is a parameter. Defaults to all keys.
                          minLength: 1
                          nullable: true
                          type: string
                        name:
                          description: The name.
                          minLength: 1
                          type: string
                        namespace:
                          description: >-
                            The namespace. Defaults to that of the Configurator. A ClusterConfigurator must
                            state it.
                          type: string
                        optional:
                          description: Whether the Configurator runs without the object, or the key.
                          type: boolean
                        parameter:
                          description: The name of the parameter that has the value of `key`. Defaults to the key.
                          minLength: 1
                          nullable: true
                          type: string
                      required:
                      - name
                      type: object
                  type: object
                  x-kubernetes-validations:
                  - message: must have either a configMap or a secret
                    rule: has(self.configMap) != has(self.secret)
                maxItems: 16
                type: array
              record:
                description: Whether runs are recorded for replay. Defaults to the setting of the host.
                nullable: true
                type: boolean
              retry:
                default:
                  initialDelay: 1s
                  maxAttempts: 10
                  maxDelay: 60s
                description: How failed runs are retried.
                properties:
                  initialDelay:
                    default: 1s
                    description: The wait after the first failure. It doubles with each further one.
                    type: string
                  maxAttempts:
                    default: 10
                    description: The largest number of attempts of a run, the first one included.
                    format: int64
                    maximum: 1000.0
                    minimum: 1.0
                    type: integer
                  maxDelay:
                    default: 60s
                    description: The longest wait between two attempts.
                    type: string
                type: object
              serviceAccountName:
                description: |-
                  The ServiceAccount of the namespace as which the Configurator reads and writes objects. Defaults to `default`. A ClusterConfigurator has
                  none: it acts as the host.
                maxLength: 253
                minLength: 1
                nullable: true
                type: string
              sets:
                description: |-
                  Lets handlers return desired sets: the objects that the handled object is to have. Not valid with batches. Needs a watched kind that
                  may carry a finalizer.
                nullable: true
                properties:
                  adoptedManagers:
                    default:
                    - before-first-apply
                    - helm
                    - kubectl
                    - kubectl-client-side-apply
                    - kubectl-create
                    - cfgr/*/released
                    - ccfgr/*/released
                    description: |-
                      The field managers that give up their fields when an object becomes a member by `on-existing: adopt`, with `*` for any number of
                      characters. The host removes the fields that they have set and the entry does not mention. Other managers keep their fields. The default
                      names those of kubectl and Helm, and those of sets that have released the object.
                    items:
                      type: string
                    maxItems: 64
                    type: array
                  idleAfter:
                    default: 60s
                    description: |-
                      The time without events after which the host keeps only a summary of a complete set in memory. A later change of a member costs one more
                      read of the inventory. At least `1s`.
                    type: string
                  maxEntries:
                    default: 1000
                    description: The most entries of a set. A larger set is refused as a whole.
                    format: int64
                    maximum: 20000.0
                    minimum: 1.0
                    type: integer
                  maxPrunePercent:
                    default: 50
                    description: >-
                      The largest share of the members, in percent, that one change of a set may
                      delete. A larger change is refused as a whole.
                    format: int64
                    maximum: 100.0
                    minimum: 0.0
                    type: integer
                  maxWatches:
                    default: 500
                    description: |-
                      The most watches of members. A watch covers one kind in one namespace. A ClusterConfigurator with members of a kind in 8 namespaces or
                      more has one watch for all namespaces, if RBAC allows it. The host lists everything else every `pollInterval`: kinds and namespaces
                      beyond this number, and those that RBAC does not let it watch.
                    format: int64
                    minimum: 1.0
                    type: integer
                  pollInterval:
                    default: 60s
                    description: |-
                      The time between two reads of members whose changes no watch reports: those in the config store and the secret store, and objects that
                      the host does not watch. Those in the stores that are not ready are read every 5 seconds. At least `1s`.
                    type: string
                  pruneFrom:
                    default: 5
                    description: Fewer members than this may be deleted whatever share they are.
                    format: int64
                    minimum: 0.0
                    type: integer
                  rerunOnMemberChange:
                    default: false
                    description: |-
                      Runs the chain again whenever a member object or its status changes, at most once a second. Set this if a handler derives the status
                      of the owner from its members. By default, progress of a member calls no handler. Requires `spec.chain`.
                    type: boolean
                  undo:
                    description: >-
                      Keeps earlier revisions of each set in the secret store, so that `configurator
                      undo` can restore them.
                    nullable: true
                    properties:
                      keep:
                        default: 5
                        description: The most earlier revisions.
                        format: int64
                        maximum: 100.0
                        minimum: 1.0
                        type: integer
                      maxBytes:
                        default: 262144
                        description: >-
                          The most bytes of all revisions of one set. A revision of more than half this
                          size cannot be restored.
                        format: int64
                        maximum: 524288.0
                        minimum: 1024.0
                        type: integer
                    type: object
                type: object
              suspend:
                default: false
                description: "Suspends the Configurator: no new runs start, except for deletions that a finalizer holds."
                type: boolean
              watch:
                description: The objects to watch.
                properties:
                  apiVersion:
                    description: The API version of the objects, such as `v1` or `apps/v1`.
                    minLength: 1
                    type: string
                  events:
                    default:
                    - Added
                    - Modified
                    description: The events that start runs.
                    items:
                      description: An event that starts runs.
                      enum:
                      - Added
                      - Modified
                      - Deleted
                      type: string
                    type: array
                  excludeNamespaces:
                    default: []
                    description: "Namespaces whose objects are not selected. `*` stands for any number of characters: `kube-*`."
                    items:
                      type: string
                    type: array
                  fieldSelector:
                    default: ""
                    description: A field selector, in the syntax of `kubectl get --field-selector`.
                    type: string
                  fields:
                    default: []
                    description: |-
                      JSONPaths of the fields that the host keeps of each object. Empty keeps all fields but managedFields. Handlers do not receive the other fields,
                      and a change of them starts no run.
                    items:
                      type: string
                    type: array
                  kind:
                    description: The kind, such as `Pod`.
                    minLength: 1
                    type: string
                  labelSelector:
                    default: {}
                    description: Selects objects by their labels. Empty selects all objects.
                    properties:
                      matchExpressions:
                        description: >-
                          matchExpressions is a list of label selector requirements. The requirements are
                          ANDed.
                        items:
                          description: >-
                            A label selector requirement is a selector that contains values, a key, and an
                            operator that relates the key and values.
                          properties:
                            key:
                              description: key is the label key that the selector applies to.
                              type: string
                            operator:
                              description: >-
                                operator represents a key's relationship to a set of values. Valid operators
                                are In, NotIn, Exists and DoesNotExist.
                              type: string
                            values:
                              description: >-
                                values is an array of string values. If the operator is In or NotIn, the values
                                array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                array must be empty. This array is replaced during a strategic merge patch.
                              items:
                                type: string
                              type: array
                          required:
                          - key
                          - operator
                          type: object
                        type: array
                      matchLabels:
                        additionalProperties:
                          type: string
                        description: >-
                          matchLabels is a map of {key,value} pairs. A single {key,value} in the
                          matchLabels map is equivalent to an element of matchExpressions, whose key field is
                          "key", the operator is "In", and the values array contains only "value". The
                          requirements are ANDed.
                        type: object
                    type: object
                  namespaceSelector:
                    default: {}
                    description: >-
                      Selects the namespaces of the objects by their labels. Empty selects all
                      namespaces.
                    properties:
                      matchExpressions:
                        description: >-
                          matchExpressions is a list of label selector requirements. The requirements are
                          ANDed.
                        items:
                          description: >-
                            A label selector requirement is a selector that contains values, a key, and an
                            operator that relates the key and values.
                          properties:
                            key:
                              description: key is the label key that the selector applies to.
                              type: string
                            operator:
                              description: >-
                                operator represents a key's relationship to a set of values. Valid operators
                                are In, NotIn, Exists and DoesNotExist.
                              type: string
                            values:
                              description: >-
                                values is an array of string values. If the operator is In or NotIn, the values
                                array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                array must be empty. This array is replaced during a strategic merge patch.
                              items:
                                type: string
                              type: array
                          required:
                          - key
                          - operator
                          type: object
                        type: array
                      matchLabels:
                        additionalProperties:
                          type: string
                        description: >-
                          matchLabels is a map of {key,value} pairs. A single {key,value} in the
                          matchLabels map is equivalent to an element of matchExpressions, whose key field is
                          "key", the operator is "In", and the values array contains only "value". The
                          requirements are ANDed.
                        type: object
                    type: object
                  namespaces:
                    default: []
                    description: Namespaces of the objects. Empty selects all namespaces.
                    items:
                      type: string
                    type: array
                  related:
                    description: |-
                      Other kinds whose changes start runs, such as the Pods of a ReplicaSet. Only valid in a chain. Each kind needs a capability with the verb
                      `watch`.
                    items:
                      description: A kind whose changes start runs of the watched objects.
                      properties:
                        apiVersion:
                          description: The API version of the related objects, such as `v1` or `apps/v1`.
                          minLength: 1
                          type: string
                        interval:
                          default: 250ms
                          description: >-
                            The time for which the host collects further changes after it has reported one.
                            At least `10ms`.
                          type: string
                        kind:
                          description: The kind, such as `Pod`.
                          minLength: 1
                          type: string
                        relation:
                          default: Owned
                          description: Selects the watched objects that a change affects.
                          enum:
                          - Owned
                          - Adoptable
                          - SameName
                          - Any
                          type: string
                      required:
                      - apiVersion
                      - kind
                      type: object
                    maxItems: 16
                    type: array
                  resyncPeriod:
                    default: 36000s
                    description: >-
                      The longest time between two runs of an object that does not change. `0s`
                      disables resyncs.
                    type: string
                required:
                - apiVersion
                - kind
                type: object
            required:
            - module
            - watch
            type: object
            x-kubernetes-validations:
            - message: must have either a chain or a machine
              rule: has(self.chain) != has(self.machine)
            - fieldPath: .deletion.by
              message: "a finalizer is never placed on Pods, Nodes or Namespaces: use deletion.by: Ledger"
              rule: >-
                self.deletion.by != 'Finalizer' || !(self.watch.apiVersion == 'v1' &&
                self.watch.kind in ['Pod', 'Node', 'Namespace'])
            - fieldPath: .sets
              message: "sets are not valid with batches: a set belongs to one object"
              rule: "!has(self.sets) || !has(self.chain) || !has(self.chain.batch)"
            - fieldPath: .sets
              message: Pods, Nodes and Namespaces cannot own a set, because they may carry no finalizer
              rule: "!has(self.sets) || !(self.watch.apiVersion == 'v1' && self.watch.kind in ['Pod', 'Node', 'Namespace'])"
          status:
            description: The state of a Configurator, as its hosts report it.
            nullable: true
            properties:
              canary:
                description: The canary.
                nullable: true
                properties:
                  awaits:
                    description: What its promotion waits for.
                    type: string
                  digest:
                    description: Its digest.
                    type: string
                  faults:
                    description: How many of them were faulty.
                    format: int64
                    minimum: 0.0
                    type: integer
                  percent:
                    description: The percentage of objects that it handles.
                    format: int64
                    maximum: 255.0
                    minimum: 0.0
                    type: integer
                  runs:
                    description: The number of its finished runs.
                    format: int64
                    minimum: 0.0
                    type: integer
                  since:
                    description: When it started.
                    type: string
                required:
                - digest
                - faults
                - percent
                - runs
                - since
                type: object
              conditions:
                description: >-
                  The conditions Ready, Reconciling, Stalled, ModuleLoaded, Bootstrapped,
                  Degraded and Permitted.
                items:
                  description: >-
                    Condition contains details for one aspect of the current state of this API
                    Resource.
                  properties:
                    lastTransitionTime:
                      description: >-
                        lastTransitionTime is the last time the condition transitioned from one status
                        to another. This should be when the underlying condition changed.  If that is not
                        known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: >-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      type: string
                    observedGeneration:
                      description: >-
                        observedGeneration represents the .metadata.generation that the condition was
                        set based upon. For instance, if .metadata.generation is currently 12, but the
                        .status.conditions[x].observedGeneration is 9, the condition is out of date with
                        respect to the current state of the instance.
                      format: int64
                      type: integer
                    reason:
                      description: >-
                        reason contains a programmatic identifier indicating the reason for the
                        condition's last transition. Producers of specific condition types may define expected
                        values and meanings for this field, and whether the values are considered a
                        guaranteed API. The value should be a CamelCase string. This field may not be empty.
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              counts:
                description: The numbers of objects.
                nullable: true
                properties:
                  delayed:
                    default: 0
                    description: >-
                      Objects that are delayed because a server refused a request for now. They are
                      retried without limit.
                    format: int64
                    minimum: 0.0
                    type: integer
                  failed:
                    description: Objects that failed.
                    format: int64
                    minimum: 0.0
                    type: integer
                  objects:
                    description: Existing objects.
                    format: int64
                    minimum: 0.0
                    type: integer
                required:
                - failed
                - objects
                type: object
              delayed:
                description: >-
                  Objects that are delayed because a server refused a request for now, the newest
                  refusal last; at most 50.
                items:
                  description: |-
                    An object that is delayed because a server refused a request for now, or did not answer. It is retried after a growing wait. This consumes no
                    attempt.
                  properties:
                    kind:
                      description: The kind of fault.
                      type: string
                    message:
                      description: The message of the server.
                      type: string
                    name:
                      description: The name of the object.
                      type: string
                    namespace:
                      description: The namespace of the object. Empty for a cluster-scoped object.
                      type: string
                    refusals:
                      description: The number of consecutive refusals.
                      format: int64
                      minimum: 0.0
                      type: integer
                    request:
                      description: The request that was refused. Empty if it was a request of the host itself.
                      type: string
                    time:
                      description: When it was last refused.
                      type: string
                    uid:
                      description: The uid of the object.
                      type: string
                  required:
                  - kind
                  - message
                  - name
                  - refusals
                  - time
                  - uid
                  type: object
                type: array
              failures:
                description: Objects that failed, the newest last; at most 50.
                items:
                  description: An object that failed. It is processed again at its next change or resync.
                  properties:
                    attempts:
                      description: The number of failed attempts.
                      format: int64
                      minimum: 0.0
                      type: integer
                    kind:
                      description: The kind of fault.
                      type: string
                    message:
                      description: The message.
                      type: string
                    name:
                      description: The name of the object.
                      type: string
                    namespace:
                      description: The namespace of the object. Empty for a cluster-scoped object.
                      type: string
                    request:
                      description: The request that failed. Empty if the handler failed.
                      type: string
                    time:
                      description: When it failed.
                      type: string
                    uid:
                      description: The uid of the object.
                      type: string
                  required:
                  - attempts
                  - kind
                  - message
                  - name
                  - time
                  - uid
                  type: object
                type: array
              hosts:
                description: The report of each host, if several hosts share the objects.
                items:
                  description: The report of one of several hosts on its objects.
                  properties:
                    canary:
                      description: The progress of the canary on this host.
                      nullable: true
                      properties:
                        awaited:
                          description: How many of them have not finished a run of it yet.
                          format: int64
                          minimum: 0.0
                          type: integer
                        digest:
                          description: Its digest.
                          type: string
                        faults:
                          description: How many of them were faulty.
                          format: int64
                          minimum: 0.0
                          type: integer
                        objects:
                          description: The number of objects that it handles there; absent until all objects are known.
                          format: int64
                          minimum: 0.0
                          nullable: true
                          type: integer
                        runs:
                          description: The number of its finished runs there.
                          format: int64
                          minimum: 0.0
                          type: integer
                      required:
                      - awaited
                      - digest
                      - faults
                      - runs
                      type: object
                    counts:
                      description: The numbers of its objects.
                      properties:
                        delayed:
                          default: 0
                          description: >-
                            Objects that are delayed because a server refused a request for now. They are
                            retried without limit.
                          format: int64
                          minimum: 0.0
                          type: integer
                        failed:
                          description: Objects that failed.
                          format: int64
                          minimum: 0.0
                          type: integer
                        objects:
                          description: Existing objects.
                          format: int64
                          minimum: 0.0
                          type: integer
                      required:
                      - failed
                      - objects
                      type: object
                    degraded:
                      description: Why it is degraded, if it is.
                      nullable: true
                      properties:
                        message:
                          description: The message.
                          type: string
                        reason:
                          description: The reason, in CamelCase.
                          type: string
                      required:
                      - message
                      - reason
                      type: object
                    delayed:
                      description: >-
                        Its objects that are delayed because a server refused a request for now, the
                        newest refusal last; at most 50.
                      items:
                        description: |-
                          An object that is delayed because a server refused a request for now, or did not answer. It is retried after a growing wait. This consumes no
                          attempt.
                        properties:
                          kind:
                            description: The kind of fault.
                            type: string
                          message:
                            description: The message of the server.
                            type: string
                          name:
                            description: The name of the object.
                            type: string
                          namespace:
                            description: The namespace of the object. Empty for a cluster-scoped object.
                            type: string
                          refusals:
                            description: The number of consecutive refusals.
                            format: int64
                            minimum: 0.0
                            type: integer
                          request:
                            description: The request that was refused. Empty if it was a request of the host itself.
                            type: string
                          time:
                            description: When it was last refused.
                            type: string
                          uid:
                            description: The uid of the object.
                            type: string
                        required:
                        - kind
                        - message
                        - name
                        - refusals
                        - time
                        - uid
                        type: object
                      type: array
                    failures:
                      description: Its objects that failed, the newest last; at most 50.
                      items:
                        description: An object that failed. It is processed again at its next change or resync.
                        properties:
                          attempts:
                            description: The number of failed attempts.
                            format: int64
                            minimum: 0.0
                            type: integer
                          kind:
                            description: The kind of fault.
                            type: string
                          message:
                            description: The message.
                            type: string
                          name:
                            description: The name of the object.
                            type: string
                          namespace:
                            description: The namespace of the object. Empty for a cluster-scoped object.
                            type: string
                          request:
                            description: The request that failed. Empty if the handler failed.
                            type: string
                          time:
                            description: When it failed.
                            type: string
                          uid:
                            description: The uid of the object.
                            type: string
                        required:
                        - attempts
                        - kind
                        - message
                        - name
                        - time
                        - uid
                        type: object
                      type: array
                    isBootstrapped:
                      description: Whether all objects that existed at its start have settled.
                      type: boolean
                    isListed:
                      description: Whether it has listed its objects.
                      type: boolean
                    moduleDigest:
                      description: |-
                        The digest of the module that its objects have. During a canary, the digest of the stable module. When one host promotes the canary, the
                        others follow.
                      nullable: true
                      type: string
                    name:
                      description: The name of the host in its Leases.
                      type: string
                    observedGeneration:
                      description: The generation that the report describes.
                      format: int64
                      type: integer
                    rolledBack:
                      description: The canary that was rolled back last. The other hosts roll it back as well.
                      nullable: true
                      properties:
                        digest:
                          description: Its digest.
                          type: string
                        message:
                          description: Why.
                          type: string
                      required:
                      - digest
                      - message
                      type: object
                    shards:
                      description: The number of its shards.
                      format: int64
                      maximum: 65535.0
                      minimum: 0.0
                      type: integer
                  required:
                  - counts
                  - isBootstrapped
                  - isListed
                  - name
                  - observedGeneration
                  - shards
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              mode:
                description: How objects pass through the phases.
                enum:
                - Chain
                - Machine
                nullable: true
                type: string
              module:
                description: The first 12 digits of `moduleDigest`, for `kubectl get`.
                nullable: true
                type: string
              moduleDigest:
                description: >-
                  The digest of the module that runs. During a canary, the digest of the stable
                  module.
                nullable: true
                type: string
              observedGeneration:
                description: The generation that the conditions describe.
                format: int64
                nullable: true
                type: integer
              previousModuleDigest:
                description: The digest of the module that ran before.
                nullable: true
                type: string
              rolledBack:
                description: The canary that was rolled back last. It does not become a canary again.
                nullable: true
                properties:
                  digest:
                    description: Its digest.
                    type: string
                  message:
                    description: Why.
                    type: string
                required:
                - digest
                - message
                type: object
            type: object
        required:
        - spec
        title: ClusterConfigurator
        type: object
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: flows.configurator.dev
spec:
  group: configurator.dev
  names:
    categories:
    - cfgrs
    kind: Flow
    plural: flows
    shortNames:
    - cfgrflow
    singular: flow
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.flowName
      name: Flow
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: A named sequence of steps that several Configurators of its namespace can use.
        properties:
          spec:
            description: A named sequence of steps that several Configurators of its namespace can use.
            properties:
              flowName:
                description: >-
                  The name of the flow. Defaults to the key in `spec.machine.flows` or the name
                  of the resource.
                nullable: true
                type: string
              recoverFrom:
                description: The step where a flow continues when it is resumed.
                enum:
                - FailedStep
                - FirstStep
                nullable: true
                type: string
              recoverFromFirstStep:
                description: "True means `recoverFrom: FirstStep`, false means `recoverFrom: FailedStep`."
                nullable: true
                type: boolean
              serial:
                description: The steps. Set either this or `steps`.
                items:
                  description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Deeper nodes have the same fields."
                  properties:
                    description:
                      description: A description for people.
                      type: string
                    flow:
                      description: The name of a flow in `spec.machine.flows`, or of a Flow resource.
                      nullable: true
                      type: string
                    handler:
                      description: The handler.
                      nullable: true
                      type: string
                    name:
                      description: >-
                        The name of the node, unique among its siblings. Defaults to the name of the
                        handler or flow.
                      nullable: true
                      type: string
                    once:
                      description: "With a handler or a pipeline: its requests are never sent twice. If their outcome is unknown, a person decides."
                      type: boolean
                    parallel:
                      description: Nodes that run side by side.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      nullable: true
                      type: array
                    parameters:
                      description: Parameters for the handlers. They override the parameters of the parent node.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    pipeline:
                      description: >-
                        Handlers that edit one plan in turn, in place of `handler`. The host executes
                        the plan after the last step.
                      items:
                        description: A step of a pipeline.
                        properties:
                          handler:
                            description: The handler of the step. Defaults to the name of the step.
                            nullable: true
                            type: string
                          module:
                            description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                            nullable: true
                            type: string
                          name:
                            description: The name of the step, unique in its pipeline.
                            maxLength: 253
                            minLength: 1
                            type: string
                          parameters:
                            description: Parameters for this step. They override all other parameters.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                        required:
                        - name
                        type: object
                      maxItems: 64
                      minItems: 1
                      nullable: true
                      type: array
                    retry:
                      description: How failures of the handlers are retried.
                      properties:
                        delay:
                          description: >-
                            The wait before the next attempt. Defaults to the value of the parent node, and
                            then to `spec.machine.requeueAfter`.
                          nullable: true
                          type: string
                        threshold:
                          description: >-
                            After this number of consecutive failures, the failure is fatal. Defaults to
                            the value of the parent node. Without one, no number is fatal.
                          format: int64
                          minimum: 1.0
                          nullable: true
                          type: integer
                      type: object
                    serial:
                      description: Nodes that run one after another.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      nullable: true
                      type: array
                    timeout:
                      description: The longest time for the node, including waits and retries.
                      nullable: true
                      type: string
                    view:
                      description: How the node is displayed. Defaults to None.
                      enum:
                      - None
                      - CheckList
                      - ObjectDetail
                      type: string
                  type: object
                nullable: true
                type: array
              steps:
                description: >-
                  The steps, each with `stepName` and the handler `className`, which defaults to
                  `stepName`.
                items:
                  description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Deeper nodes have the same fields."
                  properties:
                    className:
                      description: The same as `handler`. Defaults to `stepName`.
                      nullable: true
                      type: string
                    description:
                      description: A description for people.
                      type: string
                    flow:
                      description: The name of a flow in `spec.machine.flows`, or of a Flow resource.
                      nullable: true
                      type: string
                    handler:
                      description: The handler.
                      nullable: true
                      type: string
                    name:
                      description: >-
                        The name of the node, unique among its siblings. Defaults to the name of the
                        handler or flow.
                      nullable: true
                      type: string
                    once:
                      description: "With a handler or a pipeline: its requests are never sent twice. If their outcome is unknown, a person decides."
                      type: boolean
                    parallel:
                      description: Nodes that run side by side.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      nullable: true
                      type: array
                    parameters:
                      description: Parameters for the handlers. They override the parameters of the parent node.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    pipeline:
                      description: >-
                        Handlers that edit one plan in turn, in place of `handler`. The host executes
                        the plan after the last step.
                      items:
                        description: A step of a pipeline.
                        properties:
                          handler:
                            description: The handler of the step. Defaults to the name of the step.
                            nullable: true
                            type: string
                          module:
                            description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                            nullable: true
                            type: string
                          name:
                            description: The name of the step, unique in its pipeline.
                            maxLength: 253
                            minLength: 1
                            type: string
                          parameters:
                            description: Parameters for this step. They override all other parameters.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                        required:
                        - name
                        type: object
                      maxItems: 64
                      minItems: 1
                      nullable: true
                      type: array
                    retry:
                      description: How failures of the handlers are retried.
                      properties:
                        delay:
                          description: >-
                            The wait before the next attempt. Defaults to the value of the parent node, and
                            then to `spec.machine.requeueAfter`.
                          nullable: true
                          type: string
                        threshold:
                          description: >-
                            After this number of consecutive failures, the failure is fatal. Defaults to
                            the value of the parent node. Without one, no number is fatal.
                          format: int64
                          minimum: 1.0
                          nullable: true
                          type: integer
                      type: object
                    serial:
                      description: Nodes that run one after another.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      nullable: true
                      type: array
                    stepName:
                      description: The same as `name`.
                      nullable: true
                      type: string
                    timeout:
                      description: The longest time for the node, including waits and retries.
                      nullable: true
                      type: string
                    view:
                      description: How the node is displayed. Defaults to None.
                      enum:
                      - None
                      - CheckList
                      - ObjectDetail
                      type: string
                  type: object
                nullable: true
                type: array
              whenUnfinished:
                description: >-
                  What happens when the flow is to start while another one is unfinished.
                  Defaults to Finish.
                enum:
                - Finish
                - Cancel
                - Refuse
                type: string
            type: object
        required:
        - spec
        title: Flow
        type: object
    served: true
    storage: true
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusterflows.configurator.dev
spec:
  group: configurator.dev
  names:
    categories:
    - cfgrs
    kind: ClusterFlow
    plural: clusterflows
    shortNames:
    - ccfgrflow
    singular: clusterflow
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.flowName
      name: Flow
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: A named sequence of steps that all Configurators can use.
        properties:
          spec:
            description: A named sequence of steps that all Configurators can use.
            properties:
              flowName:
                description: >-
                  The name of the flow. Defaults to the key in `spec.machine.flows` or the name
                  of the resource.
                nullable: true
                type: string
              recoverFrom:
                description: The step where a flow continues when it is resumed.
                enum:
                - FailedStep
                - FirstStep
                nullable: true
                type: string
              recoverFromFirstStep:
                description: "True means `recoverFrom: FirstStep`, false means `recoverFrom: FailedStep`."
                nullable: true
                type: boolean
              serial:
                description: The steps. Set either this or `steps`.
                items:
                  description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Deeper nodes have the same fields."
                  properties:
                    description:
                      description: A description for people.
                      type: string
                    flow:
                      description: The name of a flow in `spec.machine.flows`, or of a Flow resource.
                      nullable: true
                      type: string
                    handler:
                      description: The handler.
                      nullable: true
                      type: string
                    name:
                      description: >-
                        The name of the node, unique among its siblings. Defaults to the name of the
                        handler or flow.
                      nullable: true
                      type: string
                    once:
                      description: "With a handler or a pipeline: its requests are never sent twice. If their outcome is unknown, a person decides."
                      type: boolean
                    parallel:
                      description: Nodes that run side by side.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      nullable: true
                      type: array
                    parameters:
                      description: Parameters for the handlers. They override the parameters of the parent node.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    pipeline:
                      description: >-
                        Handlers that edit one plan in turn, in place of `handler`. The host executes
                        the plan after the last step.
                      items:
                        description: A step of a pipeline.
                        properties:
                          handler:
                            description: The handler of the step. Defaults to the name of the step.
                            nullable: true
                            type: string
                          module:
                            description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                            nullable: true
                            type: string
                          name:
                            description: The name of the step, unique in its pipeline.
                            maxLength: 253
                            minLength: 1
                            type: string
                          parameters:
                            description: Parameters for this step. They override all other parameters.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                        required:
                        - name
                        type: object
                      maxItems: 64
                      minItems: 1
                      nullable: true
                      type: array
                    retry:
                      description: How failures of the handlers are retried.
                      properties:
                        delay:
                          description: >-
                            The wait before the next attempt. Defaults to the value of the parent node, and
                            then to `spec.machine.requeueAfter`.
                          nullable: true
                          type: string
                        threshold:
                          description: >-
                            After this number of consecutive failures, the failure is fatal. Defaults to
                            the value of the parent node. Without one, no number is fatal.
                          format: int64
                          minimum: 1.0
                          nullable: true
                          type: integer
                      type: object
                    serial:
                      description: Nodes that run one after another.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      nullable: true
                      type: array
                    timeout:
                      description: The longest time for the node, including waits and retries.
                      nullable: true
                      type: string
                    view:
                      description: How the node is displayed. Defaults to None.
                      enum:
                      - None
                      - CheckList
                      - ObjectDetail
                      type: string
                  type: object
                nullable: true
                type: array
              steps:
                description: >-
                  The steps, each with `stepName` and the handler `className`, which defaults to
                  `stepName`.
                items:
                  description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Deeper nodes have the same fields."
                  properties:
                    className:
                      description: The same as `handler`. Defaults to `stepName`.
                      nullable: true
                      type: string
                    description:
                      description: A description for people.
                      type: string
                    flow:
                      description: The name of a flow in `spec.machine.flows`, or of a Flow resource.
                      nullable: true
                      type: string
                    handler:
                      description: The handler.
                      nullable: true
                      type: string
                    name:
                      description: >-
                        The name of the node, unique among its siblings. Defaults to the name of the
                        handler or flow.
                      nullable: true
                      type: string
                    once:
                      description: "With a handler or a pipeline: its requests are never sent twice. If their outcome is unknown, a person decides."
                      type: boolean
                    parallel:
                      description: Nodes that run side by side.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      nullable: true
                      type: array
                    parameters:
                      description: Parameters for the handlers. They override the parameters of the parent node.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    pipeline:
                      description: >-
                        Handlers that edit one plan in turn, in place of `handler`. The host executes
                        the plan after the last step.
                      items:
                        description: A step of a pipeline.
                        properties:
                          handler:
                            description: The handler of the step. Defaults to the name of the step.
                            nullable: true
                            type: string
                          module:
                            description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                            nullable: true
                            type: string
                          name:
                            description: The name of the step, unique in its pipeline.
                            maxLength: 253
                            minLength: 1
                            type: string
                          parameters:
                            description: Parameters for this step. They override all other parameters.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                        required:
                        - name
                        type: object
                      maxItems: 64
                      minItems: 1
                      nullable: true
                      type: array
                    retry:
                      description: How failures of the handlers are retried.
                      properties:
                        delay:
                          description: >-
                            The wait before the next attempt. Defaults to the value of the parent node, and
                            then to `spec.machine.requeueAfter`.
                          nullable: true
                          type: string
                        threshold:
                          description: >-
                            After this number of consecutive failures, the failure is fatal. Defaults to
                            the value of the parent node. Without one, no number is fatal.
                          format: int64
                          minimum: 1.0
                          nullable: true
                          type: integer
                      type: object
                    serial:
                      description: Nodes that run one after another.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      nullable: true
                      type: array
                    stepName:
                      description: The same as `name`.
                      nullable: true
                      type: string
                    timeout:
                      description: The longest time for the node, including waits and retries.
                      nullable: true
                      type: string
                    view:
                      description: How the node is displayed. Defaults to None.
                      enum:
                      - None
                      - CheckList
                      - ObjectDetail
                      type: string
                  type: object
                nullable: true
                type: array
              whenUnfinished:
                description: >-
                  What happens when the flow is to start while another one is unfinished.
                  Defaults to Finish.
                enum:
                - Finish
                - Cancel
                - Refuse
                type: string
            type: object
        required:
        - spec
        title: ClusterFlow
        type: object
    served: true
    storage: true
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: commands.configurator.dev
spec:
  group: configurator.dev
  names:
    categories:
    - cfgrs
    kind: Command
    plural: commands
    shortNames:
    - cfgrcmd
    singular: command
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.configurator.name
      name: Configurator
      type: string
    - jsonPath: .spec.target.name
      name: Object
      type: string
    - jsonPath: .spec.verb
      name: Verb
      type: string
    - jsonPath: .spec.requestedBy
      name: Requester
      type: string
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .status.message
      name: Message
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: Controls the machine of one object. A Command acts once and cannot be changed.
        properties:
          spec:
            description: |-
              Controls the machine of one object. Create a Command in the namespace of the object; for a cluster-scoped object, in `default`. A Command acts
              once and cannot be changed.
            properties:
              configurator:
                description: The Configurator whose machine the object has.
                properties:
                  kind:
                    default: Configurator
                    description: "The kind: `Configurator` or `ClusterConfigurator`."
                    enum:
                    - Configurator
                    - ClusterConfigurator
                    type: string
                  name:
                    description: The name.
                    maxLength: 63
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              from:
                description: The step where a flow continues when it is resumed.
                enum:
                - FailedStep
                - FirstStep
                nullable: true
                type: string
              requestedBy:
                description: |-
                  The user who makes the request. The admission policy `configurator-commands` checks that it is the user who creates the Command, and that
                  this user may use the verb. Without that policy the user is shown as unverified.
                maxLength: 253
                minLength: 1
                type: string
              signal:
                description: With Signal, the signal.
                nullable: true
                properties:
                  data:
                    description: Data for the handlers.
                    nullable: true
                    x-kubernetes-preserve-unknown-fields: true
                  name:
                    description: The name that handlers wait for.
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              skip:
                description: With Skip, the node.
                nullable: true
                properties:
                  node:
                    description: "The path of the node, starting with the phase: `InFlight/attach/bind-eips`."
                    minLength: 1
                    type: string
                  reason:
                    description: The reason.
                    minLength: 1
                    type: string
                required:
                - node
                - reason
                type: object
              target:
                description: The object to control.
                properties:
                  apiVersion:
                    description: Its API version, such as `apps/v1`. If it is absent, the kind is enough.
                    minLength: 1
                    nullable: true
                    type: string
                  kind:
                    description: Its kind. It must be the kind that the Configurator watches.
                    minLength: 1
                    type: string
                  name:
                    description: Its name.
                    minLength: 1
                    type: string
                  uid:
                    description: |-
                      Its uid. A later object with the same name is not affected. If it is absent, the host looks it up when it sees the Command, and stores it in
                      `status.targetUid`.
                    minLength: 1
                    nullable: true
                    type: string
                required:
                - kind
                - name
                type: object
              ttlSecondsAfterFinished:
                description: |-
                  The time in seconds after which the finished Command is deleted. Defaults to the setting `command_ttl_seconds` of the host, which is also
                  the longest time.
                format: int64
                minimum: 0.0
                nullable: true
                type: integer
              verb:
                description: The action to take.
                enum:
                - Approve
                - Cancel
                - Resume
                - Restart
                - Signal
                - Skip
                type: string
            required:
            - configurator
            - requestedBy
            - target
            - verb
            type: object
            x-kubernetes-validations:
            - message: "a Command cannot be changed: create another one"
              rule: self == oldSelf
            - fieldPath: .signal
              message: Signal needs a signal
              rule: self.verb != 'Signal' || has(self.signal)
            - fieldPath: .skip
              message: Skip needs a node and a reason
              rule: self.verb != 'Skip' || has(self.skip)
          status:
            description: The outcome of a Command.
            nullable: true
            properties:
              message:
                description: Why the Command was refused, or what it waits for.
                type: string
              phase:
                description: The outcome of a Command.
                enum:
                - Pending
                - Done
                - Refused
                nullable: true
                type: string
              requester:
                description: Whether the API server checked the requester of a Command.
                enum:
                - Verified
                - Unverified
                nullable: true
                type: string
              targetUid:
                description: The uid of the object, if the Command does not state it.
                nullable: true
                type: string
              time:
                description: When the phase was reached.
                nullable: true
                type: string
            type: object
        required:
        - spec
        title: Command
        type: object
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: configuratorpolicies.configurator.dev
spec:
  group: configurator.dev
  names:
    categories:
    - cfgrs
    kind: ConfiguratorPolicy
    plural: configuratorpolicies
    shortNames:
    - cfgrpolicy
    singular: configuratorpolicy
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: Limits what the Configurators of the selected namespaces may do.
        properties:
          spec:
            description: |-
              Limits what the Configurators of the selected namespaces may do. If several policies select a namespace, all of them must allow something.
              A Configurator in a namespace that no policy selects does not run.
            properties:
              capabilities:
                default: {}
                description: |-
                  What requests may do. A rule for Kubernetes with the verb `watch` also allows Configurators to watch these objects; it must allow all names.
                  A rule without namespaces is for the namespaces of the Configurators.
                properties:
                  configstore:
                    description: Rules for requests to the config store.
                    items:
                      description: Grants verbs on keys of the config store.
                      properties:
                        namespaces:
                          description: |-
                            Namespaces whose partitions the rule is for, by their full names. Only in a ClusterConfigurator. Defaults to the Configurator's own
                            partition. In a policy, `*` stands for any number of characters.
                          items:
                            type: string
                          type: array
                        prefixes:
                          description: Prefixes of keys, such as `resources/pod/`.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: Verbs. A `put` needs `update`.
                          items:
                            description: A verb on keys of the config store.
                            enum:
                            - get
                            - create
                            - update
                            - delete
                            type: string
                          type: array
                      required:
                      - prefixes
                      - verbs
                      type: object
                    type: array
                  extension:
                    description: Rules for requests to extensions of the host.
                    items:
                      description: >-
                        Grants verbs on targets of extensions, which the embedder of the host adds. In
                        each list, `*` stands for any number of characters.
                      properties:
                        extensions:
                          description: Names of extensions.
                          items:
                            type: string
                          type: array
                        targets:
                          description: "Targets: addresses within the extension."
                          items:
                            type: string
                          type: array
                        verbs:
                          description: Verbs of the extension.
                          items:
                            type: string
                          type: array
                      required:
                      - extensions
                      - targets
                      - verbs
                      type: object
                    type: array
                  http:
                    description: Rules for HTTP requests.
                    items:
                      description: Grants methods on HTTP hosts.
                      properties:
                        hosts:
                          description: >-
                            Host names, with `:port` unless it is the default port of the scheme. `*`
                            stands for any number of characters.
                          items:
                            type: string
                          type: array
                        methods:
                          description: Methods, in upper case.
                          items:
                            type: string
                          type: array
                      required:
                      - hosts
                      - methods
                      type: object
                    type: array
                  kubernetes:
                    description: Rules for requests to the Kubernetes API.
                    items:
                      description: |-
                        Grants verbs on Kubernetes resources. In each list, `*` stands for any number of characters, and an empty list matches nothing. Patterns do not
                        match the API groups of RBAC, admission, certificates, the definitions of kinds and configurator.dev, nor subresources such as
                        `pods/exec` and `serviceaccounts/token`: name them in full.
                      properties:
                        apiGroups:
                          description: API groups. "" is the core group.
                          items:
                            type: string
                          type: array
                        names:
                          description: Names of objects. Defaults to all.
                          items:
                            type: string
                          type: array
                        namespaces:
                          description: Namespaces. `*` grants all namespaces, and cluster-scoped resources.
                          items:
                            type: string
                          type: array
                        resources:
                          description: Resources, by their plural names, such as `configmaps`.
                          items:
                            type: string
                          type: array
                        subresources:
                          description: >-
                            Subresources, such as `status`. If there are any, the rule does not grant the
                            resource itself.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: >-
                            Verbs. With the verb `watch`, a handler of a machine may wait for changes of
                            objects.
                          items:
                            description: A verb on Kubernetes resources.
                            enum:
                            - get
                            - list
                            - patch
                            - delete
                            - create
                            - replace
                            - apply
                            - watch
                            type: string
                          type: array
                      required:
                      - apiGroups
                      - resources
                      - verbs
                      type: object
                    type: array
                  secretstore:
                    description: Rules for requests to the secret store.
                    items:
                      description: Grants verbs on secrets of the secret store.
                      properties:
                        names:
                          description: Names of secrets. `*` stands for any number of characters.
                          items:
                            type: string
                          type: array
                        namespaces:
                          description: |-
                            Namespaces whose partitions the rule is for, by their full names. Only in a ClusterConfigurator. Defaults to the Configurator's own
                            partition. In a policy, `*` stands for any number of characters.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: Verbs.
                          items:
                            description: A verb on secrets of the secret store.
                            enum:
                            - get
                            - create
                            - update
                            - delete
                            type: string
                          type: array
                      required:
                      - names
                      - verbs
                      type: object
                    type: array
                type: object
              limits:
                default: {}
                description: Limits of the Configurators.
                properties:
                  concurrency:
                    description: Of `spec.concurrency`.
                    format: int64
                    maximum: 1024.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  deadline:
                    description: Of `spec.limits.deadline`.
                    nullable: true
                    type: string
                  memory:
                    description: Of `spec.limits.memory`, such as `64Mi`.
                    nullable: true
                    pattern: ^[0-9]+(Ki|Mi|Gi)?$
                    type: string
                type: object
              modules:
                default:
                  signers: []
                description: >-
                  Which modules Configurators may run. Policies that allow registries and signers
                  must all allow a module.
                properties:
                  registries:
                    description: |-
                      Repositories that modules may be pulled from, such as `ghcr.io/our-team/greeter`, or all below a path, such as `ghcr.io/our-team/*`.
                      Defaults to all. An empty list allows none.
                    items:
                      type: string
                    nullable: true
                    type: array
                  signers:
                    default: []
                    description: >-
                      Public keys in PEM. If there are any, a module must be signed by one of them.
                      Modules in ConfigMaps have no signature.
                    items:
                      type: string
                    type: array
                type: object
              namespaceSelector:
                default: {}
                description: Selects namespaces by their labels. Empty selects all namespaces.
                properties:
                  matchExpressions:
                    description: >-
                      matchExpressions is a list of label selector requirements. The requirements are
                      ANDed.
                    items:
                      description: >-
                        A label selector requirement is a selector that contains values, a key, and an
                        operator that relates the key and values.
                      properties:
                        key:
                          description: key is the label key that the selector applies to.
                          type: string
                        operator:
                          description: >-
                            operator represents a key's relationship to a set of values. Valid operators
                            are In, NotIn, Exists and DoesNotExist.
                          type: string
                        values:
                          description: >-
                            values is an array of string values. If the operator is In or NotIn, the values
                            array must be non-empty. If the operator is Exists or DoesNotExist, the values
                            array must be empty. This array is replaced during a strategic merge patch.
                          items:
                            type: string
                          type: array
                      required:
                      - key
                      - operator
                      type: object
                    type: array
                  matchLabels:
                    additionalProperties:
                      type: string
                    description: >-
                      matchLabels is a map of {key,value} pairs. A single {key,value} in the
                      matchLabels map is equivalent to an element of matchExpressions, whose key field is
                      "key", the operator is "In", and the values array contains only "value". The
                      requirements are ANDed.
                    type: object
                type: object
              quotas:
                default: {}
                description: Limits what the Configurators of a namespace use together.
                properties:
                  configurators:
                    description: >-
                      The number of Configurators that run. The oldest run, and the others are
                      Stalled.
                    format: int64
                    minimum: 0.0
                    nullable: true
                    type: integer
                  objects:
                    description: |-
                      The number of watched objects. An object counts once for each Configurator that watches it. The oldest Configurators run, and the others
                      are Stalled.
                    format: int64
                    minimum: 0.0
                    nullable: true
                    type: integer
                  runsPerSecond:
                    description: >-
                      The number of runs that begin per second, on all hosts together. Further runs
                      wait.
                    format: int64
                    maximum: 10000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                type: object
              serviceAccountName:
                description: |-
                  The ServiceAccount of Configurators that name none. Defaults to `default`. If several policies name one, that of the policy whose name is
                  first in alphabetical order is used.
                maxLength: 253
                minLength: 1
                nullable: true
                type: string
              serviceAccounts:
                default:
                - "*"
                description: >-
                  Names of the ServiceAccounts that Configurators may act as. `*` stands for any
                  number of characters. Defaults to all.
                items:
                  type: string
                type: array
              weight:
                description: |-
                  The share of the CPU time of modules that a namespace gets while others wait, relative to theirs. Defaults to 1. The lowest weight of
                  several policies applies.
                format: int64
                maximum: 1000.0
                minimum: 1.0
                nullable: true
                type: integer
            type: object
        required:
        - spec
        title: ConfiguratorPolicy
        type: object
    served: true
    storage: true
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  labels:
    applyset.kubernetes.io/is-parent-type: "true"
  name: objectsets.configurator.dev
spec:
  group: configurator.dev
  names:
    categories:
    - cfgrs
    kind: ObjectSet
    plural: objectsets
    shortNames:
    - oset
    singular: objectset
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.owner
      name: Owner
      type: string
    - jsonPath: .status.objects
      name: Objects
      type: integer
    - jsonPath: .status.ready
      name: Ready
      type: integer
    - jsonPath: .status.state
      name: State
      type: string
    - jsonPath: .status.waitingFor
      name: Waiting For
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: "The inventory of one desired set: the objects that a Configurator has created for one owner. The host writes it; do not edit it."
        properties:
          spec:
            description: |-
              The inventory of one desired set: the members that a Configurator has created for one owner. The host writes it; do not edit it. It is the
              parent of an ApplySet, so `kubectl apply --prune` leaves its members alone.
            properties:
              configurator:
                description: The Configurator whose handler returned the set.
                properties:
                  name:
                    description: The name.
                    type: string
                  namespace:
                    description: The namespace. Empty for a ClusterConfigurator.
                    type: string
                  uid:
                    description: The uid.
                    type: string
                required:
                - name
                - uid
                type: object
              hasHistory:
                description: True if the secret store has earlier revisions of the set.
                type: boolean
              members:
                default: []
                description: The members, including those that are yet to be created or deleted.
                items:
                  description: One member of a set.
                  properties:
                    entry:
                      description: The name of the entry that described it last.
                      type: string
                    group:
                      description: The API group. Empty for the core group.
                      type: string
                    kind:
                      description: The kind. Empty for a member of a store.
                      type: string
                    name:
                      description: The name, or the key in the config store.
                      type: string
                    namespace:
                      description: |-
                        The namespace. Empty for a cluster-scoped object. For a member of a store, the namespace whose partition it is in; empty for the
                        partition of the ClusterConfigurators.
                      type: string
                    nonce:
                      description: >-
                        The text that the annotation `configurator.dev/nonce` of the object must have,
                        or the mark of a member in a store.
                      type: string
                    onDelete:
                      description: The fate of the member when its owner or its entry is gone.
                      enum:
                      - WithOwner
                      - Retain
                      - OnlyUnderWipeOut
                      type: string
                    removedIn:
                      description: The version of the set that has no entry for it any more.
                      format: int64
                      minimum: 0.0
                      nullable: true
                      type: integer
                    store:
                      description: The server that has the member.
                      enum:
                      - Kubernetes
                      - Config
                      - Secret
                      type: string
                    uid:
                      description: >-
                        Its uid. Absent until the host has seen it. For a member of a store, it is the
                        nonce.
                      nullable: true
                      type: string
                    wave:
                      description: >-
                        The wave in which it is deleted, from 0. Members without a wave are deleted
                        last.
                      format: int64
                      minimum: 0.0
                      nullable: true
                      type: integer
                  required:
                  - entry
                  - name
                  - nonce
                  type: object
                maxItems: 500
                type: array
              owner:
                description: The object that the members belong to.
                properties:
                  apiVersion:
                    description: The API version, such as `apps/v1`.
                    type: string
                  kind:
                    description: The kind.
                    type: string
                  name:
                    description: The name.
                    type: string
                  namespace:
                    description: The namespace. Empty for a cluster-scoped object.
                    type: string
                  uid:
                    description: The uid.
                    type: string
                required:
                - apiVersion
                - kind
                - name
                - uid
                type: object
              pages:
                default: 0
                description: "The number of ObjectSets that hold the inventory: this one, and others with its name and a number. 0: this is one of the others."
                format: int64
                minimum: 0.0
                type: integer
              preTerminate:
                description: "The requests that are sent when the owner is being deleted, before any member is: encrypted. Empty if there are none."
                type: string
              seal:
                description: Proves that a host wrote the inventory.
                type: string
              sent:
                description: Those of these requests that have succeeded.
                items:
                  description: >-
                    A request that was sent because the owner is being deleted, and that has
                    succeeded.
                  properties:
                    name:
                      description: The name of the request.
                      type: string
                    object:
                      description: >-
                        The name of the object that it wrote or read. Empty if it was about no single
                        object.
                      type: string
                    ready:
                      description: Whether what depends on it may go on.
                      type: boolean
                  required:
                  - name
                  - ready
                  type: object
                type: array
              sequence:
                description: >-
                  The number of changes of the inventory. Recording the uid of a member does not
                  count.
                format: int64
                minimum: 0.0
                type: integer
              terminationPolicy:
                description: "The fate of the members when the owner is deleted: a policy, or a JSONPath into the owner that begins with `$` or `.`."
                type: string
              version:
                description: The version of the set. A set with other entries has a higher one.
                format: int64
                minimum: 0.0
                type: integer
            required:
            - configurator
            - owner
            - seal
            - sequence
            - terminationPolicy
            - version
            type: object
          status:
            description: >-
              The state of a set. Every field is written each time, so that none keeps what
              it said before.
            nullable: true
            properties:
              conditions:
                default: []
                description: "`Ready`, and `Held` while an undo is in effect."
                items:
                  description: A condition of a set.
                  properties:
                    lastTransitionTime:
                      description: When the status changed last.
                      type: string
                    message:
                      default: ""
                      description: The message.
                      type: string
                    reason:
                      description: The state of the set.
                      type: string
                    status:
                      description: "`True` or `False`."
                      type: string
                    type:
                      description: "`Ready` or `Held`."
                      type: string
                  required:
                  - lastTransitionTime
                  - reason
                  - status
                  - type
                  type: object
                type: array
              members:
                default: []
                description: "Entries that are not ready, and members that are to be deleted: at most 100, the failed ones first."
                items:
                  description: The state of one member.
                  properties:
                    entry:
                      description: The name of its entry.
                      type: string
                    object:
                      description: >-
                        The member, as `Kind.group namespace/name`, `config-store key namespace/key` or
                        `secret-store secret namespace/name`.
                      type: string
                    reason:
                      description: The reason.
                      type: string
                    state:
                      description: >-
                        Unknown, Blocked, Writing, Waiting, Failed, or of a member without an entry
                        Held or Deleting.
                      type: string
                    waitsFor:
                      description: >-
                        The entry that must be ready first, or the member that must be gone first.
                        Empty if there is none.
                      type: string
                  required:
                  - entry
                  - object
                  - state
                  type: object
                type: array
              objects:
                default: 0
                description: The number of members.
                format: int64
                minimum: 0.0
                type: integer
              owner:
                default: ""
                description: The owner, as `Kind namespace/name`.
                type: string
              ownerGeneration:
                default: 0
                description: The generation of the owner that the set was made for.
                format: int64
                type: integer
              ready:
                default: 0
                description: The number of entries that are ready.
                format: int64
                minimum: 0.0
                type: integer
              revision:
                description: The latest revision of the set. Only set with `spec.sets.undo`.
                format: int64
                minimum: 0.0
                nullable: true
                type: integer
              state:
                default: ""
                description: Progressing, Ready, Failed, Unconfirmed, Suspended, Deleting or Kept.
                type: string
              waitingFor:
                default: ""
                description: >-
                  The first thing that the set waits for, or the first failure. Empty if there is
                  none.
                type: string
            type: object
        required:
        - spec
        title: ObjectSet
        type: object
    served: true
    storage: true
