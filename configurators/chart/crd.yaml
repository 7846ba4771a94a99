apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: guestbooks.charts.example.org
spec:
  group: charts.example.org
  names: {kind: Guestbook, plural: guestbooks}
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Version, type: string, jsonPath: .status.version}
        - {name: Revision, type: integer, jsonPath: .status.revision}
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].message'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              description: The values of the chart.
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                valuesFrom:
                  description: Secrets and ConfigMaps of this namespace with further values. Later items win, and the spec wins over all.
                  type: array
                  maxItems: 64
                  items:
                    type: object
                    required: [kind, name]
                    # The host refuses any other field by name.
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      kind: {type: string, enum: [Secret, ConfigMap]}
                      name: {type: string}
                      key: {type: string, description: The default is values.yaml.}
                      valuesKey: {type: string, description: The name that Flux has for key.}
                      targetPath: {type: string, description: A path such as auth.password that gets the text of the key.}
                      optional: {type: boolean, description: Allows the object or the key to be absent.}
            status:
              type: object
              # Until the host reports, tools such as `helm install --wait` keep waiting.
              default: {observedGeneration: -1}
              properties:
                chart: {type: string, description: The name of the chart.}
                version: {type: string, description: The version of the chart.}
                appVersion: {type: string, description: The version of the application.}
                revision: {type: integer, description: The latest revision. It is deployed once the condition Ready is true.}
                notes: {type: string, description: The text of NOTES.txt without its secrets.}
                certificatesExpire: {type: string, format: date-time, description: The earliest expiry of a generated certificate.}
                warnings: {type: array, items: {type: string}, description: Problems that do not stop the release.}
                observedGeneration: {type: integer}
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
