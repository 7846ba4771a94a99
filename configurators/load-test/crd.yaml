apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: loadtests.infra.testplane.io
spec:
  group: infra.testplane.io
  scope: Namespaced
  names: {plural: loadtests, singular: loadtest, kind: LoadTest, shortNames: [lt]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Verdict, type: string, jsonPath: .status.verdict}
        - {name: Checks, type: integer, jsonPath: .status.expectationsStatus.checkCount}
        - {name: Failed, type: integer, jsonPath: .status.expectationsStatus.failCount}
        - {name: Message, type: string, jsonPath: .status.message, priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: A workload against a target that is checked periodically.
          required: [spec]
          properties:
            spec:
              type: object
              description: The test. Changes after its start are ignored, except those of the target.
              required: [target]
              properties:
                target:
                  type: object
                  description: The objects under test. They have 300 seconds to become ready unless readyCondition sets another time.
                  required: [resource]
                  properties:
                    resource: &resource
                      type: object
                      description: Objects to write, or to read. Needs exactly one of manifest and selector.
                      properties:
                        manifest:
                          description: One object, a List, or an array of objects. The namespace defaults to that of the test.
                          x-kubernetes-preserve-unknown-fields: true
                        action:
                          type: string
                          description: The write for each object. Patch sends it as a merge patch, and ApplyOrPatch does so if it exists. Scale sets its spec.replicas.
                          enum: [Apply, ApplyOrPatch, Create, Replace, Patch, Scale, Delete]
                          default: Apply
                        selector: &selector
                          type: object
                          description: Objects to read. Needs exactly one of name, labelSelector and annotationSelector.
                          required: [apiVersion, kind]
                          properties:
                            apiVersion: {type: string, description: As in a manifest.}
                            kind: {type: string, description: As in a manifest.}
                            namespace: {type: string, description: Defaults to the namespace of the test.}
                            name: {type: string, description: The name of one object.}
                            labelSelector: {type: object, additionalProperties: {type: string}, description: Labels that the objects have.}
                            annotationSelector: {type: object, additionalProperties: {type: string}, description: Annotations that the objects have.}
                    readyCondition: &expectations
                      type: object
                      description: Passes when all of allOf pass, and one of anyOf if it has any.
                      properties:
                        allOf: &functions
                          type: array
                          description: Calls of functions.
                          maxItems: 100
                          items:
                            type: object
                            required: [function]
                            properties:
                              function: {type: string, description: The name of a built-in function or of one that the webhook knows.}
                              params: {type: object, x-kubernetes-preserve-unknown-fields: true, description: The parameters of the function.}
                              webhook: {type: string, description: A URL that evaluates the function.}
                              resource: *selector
                              quantifier: {type: string, enum: [All, Any, None], description: For how many of the objects the function must pass. Defaults to All.}
                        anyOf: *functions
                        never: *functions
                        timeoutSeconds: {type: integer, minimum: 1, maximum: 31536000, description: The total time that the expectations have to pass.}
                        holdsSeconds: {type: integer, minimum: 0, maximum: 31536000, description: The time for which they must then keep passing.}
                workload:
                  type: object
                  description: The objects that put the target under load.
                  properties:
                    envInjection:
                      type: array
                      description: Values of the target that the Pods of the workload get as annotations.
                      maxItems: 100
                      items:
                        type: object
                        required: [name, extract]
                        properties:
                          name: {type: string, pattern: "^[A-Za-z0-9]([A-Za-z0-9_-]{0,54}[A-Za-z0-9])?$", description: TARGET_HOST becomes the annotation testplane.io/inject-target-host.}
                          extract:
                            type: object
                            description: The source of the value.
                            required: [function]
                            properties:
                              function: {type: string, description: "FieldPath, ClusterID, ClusterVIP, ClusterClientPort, ClusterNodeIP or ClusterNodeURL."}
                              params: {type: object, x-kubernetes-preserve-unknown-fields: true, description: The parameters of the function.}
                    resources: {type: array, maxItems: 100, items: *resource, description: The objects in the order in which they are applied.}
                expectations:
                  type: object
                  description: The periodic check. By default it checks that the target exists.
                  properties:
                    intervalSeconds: &interval {type: integer, minimum: 0, maximum: 86400, default: 10, description: The time between two checks.}
                    failureThreshold: &threshold {type: integer, minimum: 0, maximum: 1000000, default: 3, description: This many failed checks in a row fail the test.}
                    allOf: *functions
                    anyOf: *functions
                    never: *functions
                healthCheck:
                  type: object
                  description: Another name for expectations. Set only one of them.
                  properties:
                    intervalSeconds: *interval
                    failureThreshold: *threshold
                    timeoutSeconds: {type: integer, minimum: 0, maximum: 31536000, description: Has no effect. A check evaluates each function once.}
                    allOf: *functions
                    anyOf: *functions
                    never: *functions
                durationSeconds: {type: integer, minimum: 0, maximum: 31536000, description: "The time under load after which the test passes. Without it, the test runs until it fails or is cancelled."}
                finally:
                  type: array
                  description: Steps. Each acts, waits for its objects to converge, and checks readyCondition and then expectations.
                  maxItems: 1000
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: {type: string, minLength: 1, maxLength: 63, description: The name. No other step of the test has it.}
                      resource: *resource
                      http:
                        type: object
                        description: An HTTP request in place of a resource. Any status but 2xx fails the step.
                        required: [url]
                        properties:
                          method: {type: string, enum: [GET, HEAD, POST, PUT, PATCH, DELETE], default: GET, description: The method.}
                          url: {type: string, description: The URL.}
                          headers: {type: object, additionalProperties: {type: string}, description: The headers.}
                          body: {type: string, description: The body.}
                      expectError:
                        type: object
                        description: The API must refuse each write of the step.
                        properties:
                          code: {type: integer, minimum: 400, maximum: 599, description: The HTTP status of the refusal.}
                          message: {type: string, description: A part of its message.}
                      skipConvergence: {type: boolean, description: The step does not wait for the objects that it has written. A deletion always waits.}
                      waitSeconds: {type: integer, minimum: 0, maximum: 31536000, description: The pause after the action.}
                      readyCondition: *expectations
                      expectations: *expectations
                      outputs:
                        type: object
                        description: "Paths of fields of the first object, by name. Later steps use them as ${steps.STEP.NAME}."
                        maxProperties: 32
                        additionalProperties: {type: string}
                      timeoutSeconds: {type: integer, minimum: 1, maximum: 31536000, default: 600, description: The time for all stages of the step.}
                      retries: {type: integer, minimum: 0, maximum: 10, description: The number of further attempts after a failure.}
                load:
                  type: object
                  description: Objects that the test writes on a schedule. It measures the time until each is ready.
                  required: [manifest, stages]
                  properties:
                    manifest:
                      type: object
                      description: "The template of the objects. Each gets its name with -INDEX. Strings can use ${load.index} and ${load.revision}."
                      x-kubernetes-preserve-unknown-fields: true
                    readyWhen: {type: string, description: A CEL expression over object. Defaults to the health of the kind.}
                    configurators:
                      type: array
                      description: "The Configurators whose requests and queues are measured: NAMESPACE/NAME, or the NAME of a ClusterConfigurator."
                      maxItems: 16
                      x-kubernetes-list-type: set
                      items: {type: string, minLength: 1}
                    stages:
                      type: array
                      description: The rate of writes over time.
                      minItems: 1
                      maxItems: 100
                      items:
                        type: object
                        required: [qps, seconds]
                        properties:
                          qps: {type: number, minimum: 0, maximum: 1000, description: Writes per second.}
                          toQps: {type: number, minimum: 0, maximum: 1000, description: The rate at the end of a ramp.}
                          seconds: {type: integer, minimum: 1, maximum: 2592000, description: The duration.}
                    arrivals: {type: string, enum: [Uniform, Poisson], default: Uniform, description: The distribution of the gaps between writes.}
                    objects: {type: integer, minimum: 1, maximum: 5000, default: 1000, description: The most objects at one time. Further writes update the oldest ready one.}
                    churnPercent: {type: integer, minimum: 0, maximum: 100, default: 0, description: The share of the further writes that delete an object and create another.}
                    settleSeconds: {type: integer, minimum: 0, maximum: 86400, default: 60, description: The time after the last stage for all objects to become ready.}
                    minSamples: {type: integer, minimum: 1, default: 20, description: With fewer samples the test is Inconclusive.}
                    maxLagMillis: {type: integer, minimum: 1, default: 1000, description: If more than 1 % of the writes begin later than this the test is Inconclusive.}
                    thresholds:
                      type: array
                      description: Bounds of the measurements.
                      maxItems: 100
                      items:
                        type: object
                        required: [metric]
                        properties:
                          metric: {type: string, description: "A field of status.measurements, such as latencyMillis.p99."}
                          min: {type: number, description: The lowest value that passes.}
                          max: {type: number, description: The highest value that passes.}
                cleanup:
                  type: object
                  description: Deletes the objects that the test has created, newest first, after the steps of finally.
                  properties:
                    policy: {type: string, enum: [Always, OnSuccess, Never], default: Never, description: The condition under which the cleanup runs.}
                    timeoutSeconds: {type: integer, minimum: 1, maximum: 86400, description: The time for the objects to go. Defaults to 120.}
                bindings:
                  type: object
                  description: "Values that strings of the test use as ${bindings.NAME}."
                  x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              description: The progress and the outcome of the test.
              properties:
                phase: {type: string, description: "Pending, Initializing, Running, Aborting, Succeeded, Failed or Aborted."}
                verdict: {type: string, description: "Passed, Failed, Error, Inconclusive or Skipped."}
                reason: {type: string, description: The reason for the verdict as one word.}
                message: {type: string, description: The reason for the verdict as a sentence.}
                startTime: {type: string, format: date-time, description: The start of the test.}
                completionTime: {type: string, format: date-time, description: The end of the test.}
                observedGeneration: {type: integer, format: int64, description: The generation whose spec the test runs.}
                conditions:
                  type: array
                  description: The conditions.
                  items: &open {type: object, x-kubernetes-preserve-unknown-fields: true}
                target: {type: object, x-kubernetes-preserve-unknown-fields: true, description: The state of the target.}
                measurements: {type: object, x-kubernetes-preserve-unknown-fields: true, description: The measurements of the load.}
                injectedValues: {type: object, additionalProperties: {type: string}, description: The values that the workload got.}
                expectationsStatus: {type: object, x-kubernetes-preserve-unknown-fields: true, description: The counts and the last results of the checks.}
                healthCheckStatus: {type: object, x-kubernetes-preserve-unknown-fields: true, description: A copy of expectationsStatus if the spec has healthCheck.}
                finally: {type: array, items: *open, description: The states of the steps of finally.}
                createdObjects: {type: array, items: *open, description: The objects that the test has created and not deleted.}
                artifacts: {type: object, x-kubernetes-preserve-unknown-fields: true, description: The objects and Events at the last failure.}
                leaks: {type: array, items: {type: string}, description: The objects that the cleanup could not delete.}
                state: {type: object, x-kubernetes-preserve-unknown-fields: true, description: The progress of each phase. The host writes it.}
                memento: {type: string, description: The sealed state. Only the host reads it.}
