description: A status that shows a secret number is applied without it
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: tells}
  spec:
    watch: {apiVersion: shop.example/v1, kind: Lock}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}, {name: next, handler: root}]}
    parameters:
      root:
        requests: [{name: pin, readSecret: door}]
      next:
        status: {pin: 12345678, note: "the pin is 12345678", level: 3}
    capabilities:
      secretstore:
        - {names: ["*"], verbs: [get]}
objects:
  - apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: {name: locks.shop.example}
    spec:
      group: shop.example
      scope: Namespaced
      names: {kind: Lock, plural: locks}
      versions:
        - name: v1
          served: true
          storage: true
          subresources: {status: {}}
          schema:
            openAPIV3Schema:
              type: object
              properties:
                status: {type: object, x-kubernetes-preserve-unknown-fields: true}
  - {apiVersion: shop.example/v1, kind: Lock, metadata: {name: door, namespace: default}}
secrets: {door: {pin: 12345678}}
expect:
  objects:
    - apiVersion: shop.example/v1
      kind: Lock
      metadata: {name: door, namespace: default}
      status: {pin: "[redacted]", note: "the pin is [redacted]", level: 3}
