description: The Deployment follows the image
manifests: [../crd.yaml, ../example/sample.yaml]
steps:
  - expect:
      objects:
        - apiVersion: apps/v1
          kind: Deployment
          metadata: {namespace: default, name: shop}
          spec: {template: {spec: {containers: [{image: "nginx:1.27"}]}}}
  - apply: {apiVersion: example.org/v1, kind: MyKind, metadata: {namespace: default, name: shop}, spec: {image: "nginx:1.28"}}
expect:
  objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {namespace: default, name: shop}
      spec: {template: {spec: {containers: [{image: "nginx:1.28"}]}}}
