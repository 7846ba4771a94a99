apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: stages.kwok.x-k8s.io}
spec:
  group: kwok.x-k8s.io
  scope: Cluster
  names: {kind: Stage, plural: stages}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          description: A step in the life of simulated objects, in the format of KWOK.
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              required: [resourceRef]
              properties:
                resourceRef:
                  description: The kind of the objects.
                  type: object
                  required: [kind]
                  properties:
                    apiGroup: {type: string, default: v1, description: "The API version, such as `v1` or `apps/v1`."}
                    kind: {type: string, minLength: 1}
