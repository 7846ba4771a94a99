apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: accounts.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Account, plural: accounts}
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
            spec: {type: object, required: [role], properties: {role: {type: string}}}
            status: {type: object, properties: {id: {type: integer}}}
