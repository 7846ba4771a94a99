apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: postgreses.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Postgres, plural: postgreses}
  versions:
    - name: v1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Last backup, type: date, jsonPath: .status.lastBackup.time}
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            metadata:
              type: object
              properties:
                name: {type: string, maxLength: 43, pattern: '^[a-z][a-z0-9-]*$'}
            spec:
              type: object
              x-kubernetes-validations:
                - rule: self.databases.all(d, self.users.exists(u, u.name == d.owner))
                  message: the owner of each database must be one of the users
              properties:
                version:
                  description: The tag of the official image.
                  type: string
                  default: "18"
                  maxLength: 5
                  pattern: '^\d\d(\.\d+)?$'
                  x-kubernetes-validations:
                    - {rule: "self.split('.')[0] == oldSelf.split('.')[0]", message: a new major version needs a new server}
                storage:
                  type: string
                  default: 1Gi
                  pattern: '^[1-9]\d*[MGT]i$'
                  x-kubernetes-validations: [{rule: self == oldSelf, message: resize the volume claim instead}]
                rotationHours: {type: integer, minimum: 1, maximum: 8760, default: 720}
                users:
                  type: array
                  default: []
                  maxItems: 20
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name, secretName]
                    x-kubernetes-validations:
                      - {rule: "!self.name.matches('^(postgres|public|none|pg_.*)$')", message: this name is reserved}
                    properties:
                      # PostgreSQL cuts a name after 63 bytes, and cannot dump a database whose name has a line break.
                      name: &name {type: string, maxLength: 63, pattern: '^[ -~]+$'}
                      secretName: {type: string, maxLength: 63, pattern: '^[a-z0-9][a-z0-9-]*-login$'}
                databases:
                  type: array
                  default: []
                  maxItems: 20
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name, owner]
                    x-kubernetes-validations:
                      - {rule: "!self.name.matches('^(postgres|template[01])$')", message: this name is reserved}
                    properties: {name: *name, owner: *name}
                backup:
                  type: object
                  required: [url, region, secretName]
                  properties:
                    url: {description: The URL of a bucket., type: string, pattern: '^https://'}
                    region: {type: string}
                    secretName: {type: string}
                    caPem: {description: The authority of a private store. The key ca.crt of the Secret must match., type: string}
                    intervalHours: {type: integer, minimum: 1, maximum: 8760, default: 24}
            status:
              type: object
              properties:
                observedGeneration: {type: integer}
                lastBackup:
                  type: object
                  required: [time]
                  properties:
                    time: {type: string, format: date-time}
                    url: {type: string}
                    key: {type: string}
                    bytes: {type: integer}
                    md5: {type: string}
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
