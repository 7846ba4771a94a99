apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: applications.manifests.configurator.dev
spec:
  group: manifests.configurator.dev
  scope: Namespaced
  names: {plural: applications, singular: application, kind: Application}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - {name: Revision, type: string, jsonPath: .spec.revision}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: Manages the objects of manifests as one set.
          required: [spec]
          properties:
            spec:
              type: object
              required: [revision, configMaps]
              properties:
                revision:
                  type: string
                  description: Selects the manifests in the ConfigMaps with the labels manifests.configurator.dev/application and manifests.configurator.dev/revision.
                  pattern: "^[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$"
                configMaps:
                  type: integer
                  description: The number of ConfigMaps. The handler waits until all of them exist.
                  minimum: 1
                  maximum: 1000
                terminationPolicy:
                  type: string
                  description: The policy for the objects when the Application is deleted.
                  default: Delete
                  enum: [DoNotTerminate, KeepVolumes, Delete, WipeOut]
                addresses:
                  type: object
                  description: Environment variables that contain addresses of Services. A workload waits for these Services and for the workloads behind them.
                  required: [variables]
                  properties:
                    variables:
                      type: array
                      description: "Names of environment variables. `*` stands for any number of characters: `*_ADDR`."
                      minItems: 1
                      maxItems: 20
                      items: {type: string, minLength: 1, maxLength: 253}
                    external:
                      type: array
                      description: Hosts outside the manifests. Any other unknown host is an error.
                      maxItems: 200
                      items: {type: string, minLength: 1, maxLength: 253}
                rules:
                  type: array
                  description: Rules for selected objects. If two rules set the same field, the later one wins.
                  maxItems: 200
                  items:
                    type: object
                    required: [match]
                    properties:
                      match:
                        type: object
                        description: Selects the objects for the rule. At least one object must match.
                        properties:
                          group: {type: string, maxLength: 253, description: "The API group; empty for the core group. Default: any."}
                          kind: {type: string, minLength: 1, maxLength: 63, description: "The kind. Default: any."}
                          namespace: {type: string, maxLength: 63, description: "The namespace. Default: any."}
                          name: {type: string, maxLength: 253, description: "The name. Default: any."}
                      readyWhen:
                        type: string
                        description: "`Exists`, `Observed`, `Healthy`, or a CEL expression over `object`. Default: Healthy."
                        minLength: 1
                        maxLength: 4096
                      failedWhen: {type: string, minLength: 1, maxLength: 4096, description: A CEL expression over `object`. The object has failed while it is true.}
                      timeoutSeconds: {type: integer, minimum: 1, maximum: 86400, description: "The time that an object may take to become ready. Default: no limit."}
                      onExisting: {type: string, enum: [Refuse, Adopt, CreateOnly], description: "The policy for an object that already exists. Default: Refuse."}
                      onConflict: {type: string, enum: [Fail, Force], description: "The policy for a field that another field manager owns, and that the set never owned. Default: Fail."}
                      onImmutable: {type: string, enum: [Fail, Recreate], description: "The policy for a change to an immutable field. Default: Fail."}
                      onDelete: {type: string, enum: [WithOwner, Retain, OnlyUnderWipeOut], description: "The deletion policy of the object. Default: WithOwner."}
                      ignoredPaths:
                        type: array
                        description: "Fields that the host sets only at creation, such as `.spec.replicas`."
                        maxItems: 100
                        items: {type: string, minLength: 1, maxLength: 1024}
                      dependsOn:
                        type: array
                        description: Objects that must be ready first.
                        maxItems: 100
                        items:
                          type: object
                          required: [kind, name]
                          properties:
                            group: {type: string, maxLength: 253, description: "The API group; empty for the core group. Default: any."}
                            kind: {type: string, minLength: 1, maxLength: 63, description: The kind.}
                            namespace: {type: string, maxLength: 63, description: "The namespace. Default: any."}
                            name: {type: string, minLength: 1, maxLength: 253, description: The name.}
