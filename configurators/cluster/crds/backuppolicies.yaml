apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: backuppolicies.clusters.configurator.dev}
spec:
  group: clusters.configurator.dev
  scope: Namespaced
  names: {kind: BackupPolicy, plural: backuppolicies}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: Tells a backup tool what to back up.
          required: [spec]
          properties:
            spec:
              type: object
              required: [targets, methods]
              properties:
                targets: {type: array, description: "The Components, in the order of their shards.", maxItems: 256, items: {type: string}}
                methods:
                  type: array
                  description: The backup methods.
                  maxItems: 64
                  items: {type: string, maxLength: 32, pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"}
