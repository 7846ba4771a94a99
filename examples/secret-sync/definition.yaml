apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: syncedsecrets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: SyncedSecret, plural: syncedsecrets}
  versions:
    - name: v1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [provider, path]
              properties:
                provider: {type: string, enum: [vault, aws, google, azure]}
                path: {type: string, minLength: 1, description: "The path in Vault, the name or ARN in AWS, PROJECT/NAME in Google, or the name in Azure."}
                key: {type: string, pattern: '^[\w.-]+$', default: value, description: The key in the Secret. A secret of Vault has its own keys.}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true}
