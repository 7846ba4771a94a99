apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: vaultsecrets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: VaultSecret, plural: vaultsecrets}
  versions:
    - name: v1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [path]
              properties:
                path: {type: string, pattern: '^\w[\w.-]*(/\w[\w.-]*)*$'}
                refreshSeconds: {type: integer, minimum: 1, maximum: 86400, default: 60}
            status:
              type: object
              properties:
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type: {type: string}
                      status: {type: string}
                      reason: {type: string}
                      message: {type: string}
                      lastTransitionTime: {type: string, format: date-time}
                      observedGeneration: {type: integer}
