apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: mykinds.example.org}
spec:
  group: example.org
  scope: Namespaced
  names: {kind: MyKind, plural: mykinds}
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
              required: [image]
              properties:
                image: {type: string}
            status:
              type: object
              # Until the host reports, tools such as `helm install --wait` keep waiting.
              default: {observedGeneration: -1}
              properties:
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
  # With a second version, requests fail rather than lose fields until spec.webhooks.convert runs.
  # For GitOps, use `configurator conversions placeholder --service NAMESPACE/NAME`.
  conversion:
    strategy: Webhook
    webhook:
      clientConfig:
        service:
          name: waiting.for.configurator
          namespace: kube-system
        url: null
      conversionReviewVersions:
      - v1
      - configurator
