apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: integrationtests.infra.testplane.io
spec:
  group: infra.testplane.io
  scope: Namespaced
  names: {plural: integrationtests, singular: integrationtest, kind: IntegrationTest, shortNames: [it]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Verdict, type: string, jsonPath: .status.verdict}
        - {name: Step, type: integer, jsonPath: .status.currentStepIndex}
        - {name: Round, type: integer, jsonPath: .status.currentRound}
        - {name: Message, type: string, jsonPath: .status.message, priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: A test of controllers as a list of steps with expectations.
          required: [spec]
          properties:
            spec:
              type: object
              description: The test. Changes after its start are ignored.
              properties:
                mode: {type: string, enum: [Sequential, Parallel], default: Sequential, description: "With Parallel, all steps act before any is checked."}
                steps: &steps
                  type: array
                  description: Steps. Each acts, waits for its objects to converge, and checks readyCondition and then expectations.
                  maxItems: 1000
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: {type: string, minLength: 1, maxLength: 63, description: The name. No other step of the test has it.}
                      resource:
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
                      http:
                        type: object
                        description: An HTTP request in place of a resource. Any status but 2xx fails the step.
                        required: [url]
                        properties:
                          method: {type: string, enum: [GET, HEAD, POST, PUT, PATCH, DELETE], default: GET, description: The method.}
                          url: {type: string, description: The URL.}
                          headers: {type: object, additionalProperties: {type: string}, description: The headers.}
                          body: {type: string, description: The body.}
                      signal:
                        type: object
                        description: A Command for the machine of an object, in place of a resource. The step waits until the Command is done.
                        required: [configurator, target]
                        properties:
                          configurator: {type: string, description: "NAMESPACE/NAME, or the NAME of a ClusterConfigurator."}
                          target:
                            type: object
                            description: The object, in the namespace of the test. Expectations look at it by default.
                            required: [apiVersion, kind, name]
                            properties:
                              apiVersion: {type: string, description: As in a manifest.}
                              kind: {type: string, description: As in a manifest.}
                              name: {type: string, description: The name of the object.}
                          verb: {type: string, enum: [Signal, Approve, Cancel, Resume, Restart], default: Signal, description: The verb of the Command.}
                          name: {type: string, minLength: 1, description: The name of the signal.}
                          data: {x-kubernetes-preserve-unknown-fields: true, description: The data of the signal.}
                          requestedBy: {type: string, description: The user that the tests act as. Defaults to the ServiceAccount testplane.}
                      fault:
                        type: object
                        description: A fault that begins before the action of the step. It ends at the latest after the final expectations.
                        required: [configurators, do]
                        x-kubernetes-validations:
                          - rule: "self.target == 'kubernetes' || !(self.do in ['watch-cut', 'stale-read'])"
                            message: watch-cut and stale-read need the target kubernetes
                        properties:
                          configurators:
                            type: array
                            description: "The Configurators whose requests it hits: NAMESPACE/NAME, or the NAME of a ClusterConfigurator."
                            minItems: 1
                            maxItems: 16
                            items: {type: string, minLength: 1}
                          target: {type: string, enum: [kubernetes, configstore, secretstore, http], default: kubernetes, description: The server.}
                          match:
                            type: object
                            description: The requests that it hits. Except in kind, * stands for any number of characters.
                            properties:
                              verb: {type: string, description: "A verb, such as apply or watch, or an HTTP method."}
                              kind: {type: string, description: A Kubernetes kind with a regular plural.}
                              resource: {type: string, description: "A Kubernetes resource, such as pods or pods/status."}
                              namespace: {type: string, description: The namespace of the object.}
                              name: {type: string, description: "The name of the object or the secret, the key, or the URL."}
                          do:
                            type: string
                            description: The effect.
                            enum: [conflict, throttle, error, timeout, lost-answer, watch-cut, stale-read, restart-host]
                          times: {type: integer, minimum: 0, maximum: 1000000, default: 1, description: The number of requests that it hits. Zero means no limit.}
                          after: {type: integer, minimum: 0, maximum: 1000000, description: The number of matching requests that pass first.}
                          durationSeconds: {type: integer, minimum: 1, maximum: 86400, description: The time after which it ends.}
                      expectError:
                        type: object
                        description: The API must refuse each write of the step.
                        properties:
                          code: {type: integer, minimum: 400, maximum: 599, description: The HTTP status of the refusal.}
                          message: {type: string, description: A part of its message.}
                      skipConvergence: {type: boolean, description: The step does not wait for the objects that it has written. A deletion always waits.}
                      waitSeconds: {type: integer, minimum: 0, maximum: 31536000, description: The pause after the action.}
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
                      expectations: *expectations
                      outputs:
                        type: object
                        description: "Paths of fields of the first object, by name. Later steps use them as ${steps.STEP.NAME}."
                        maxProperties: 32
                        additionalProperties: {type: string}
                      timeoutSeconds: {type: integer, minimum: 1, maximum: 31536000, default: 600, description: The time for all stages of the step.}
                      retries: {type: integer, minimum: 0, maximum: 10, description: The number of further attempts after a failure.}
                expectations: *expectations
                catch: *steps
                finally: *steps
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
                matrix:
                  type: object
                  description: "Lists of values. Each combination gets a round, whose strings use it as ${matrix.NAME}."
                  additionalProperties:
                    type: array
                    minItems: 1
                    items: {x-kubernetes-preserve-unknown-fields: true}
                repeat:
                  type: object
                  description: Repeats the test in rounds. Zero means no limit.
                  properties:
                    count: {type: integer, minimum: 0, maximum: 1000000000, description: The number of rounds for each combination of the matrix.}
                    maxDurationSeconds: {type: integer, minimum: 0, maximum: 31536000, description: No round starts after this time.}
                    untilFailure: {type: boolean, description: The first failed round ends the test.}
                    delayBetweenRounds: {type: integer, minimum: 0, maximum: 31536000, description: The pause between two rounds in seconds.}
                skip: {type: string, minLength: 1, description: A reason not to run the test.}
            status:
              type: object
              description: The progress and the outcome of the test.
              properties:
                phase: {type: string, description: "Pending, Running, Aborting, Succeeded, Failed or Aborted."}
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
                steps: {type: array, items: *open, description: The states of the steps in the current round.}
                currentStepIndex: {type: integer, description: The first step that has not passed. It counts from 0.}
                finalExpectations: {type: object, x-kubernetes-preserve-unknown-fields: true, description: The state of the final expectations.}
                currentRound: {type: integer, description: The current round. It counts from 1.}
                completedRounds: {type: integer, description: The number of finished rounds.}
                roundHistory: {type: array, items: *open, description: The last ten rounds.}
                aggregateStats: {type: object, x-kubernetes-preserve-unknown-fields: true, description: The numbers of rounds by outcome.}
                flaky: {type: boolean, description: A step passed only after a retry.}
                faults: {type: array, items: *open, description: The number of requests that each fault of the round has hit.}
                catch: {type: array, items: *open, description: The states of the steps of catch.}
                finally: {type: array, items: *open, description: The states of the steps of finally.}
                createdObjects: {type: array, items: *open, description: The objects that the test has created and not deleted.}
                artifacts: {type: object, x-kubernetes-preserve-unknown-fields: true, description: The objects and Events at the last failure.}
                leaks: {type: array, items: {type: string}, description: The objects that the cleanup could not delete.}
                state: {type: object, x-kubernetes-preserve-unknown-fields: true, description: The progress of each phase. The host writes it.}
                memento: {type: string, description: The sealed state. Only the host reads it.}
