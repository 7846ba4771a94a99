description: The API calls the webhooks of the Configurator, in the watched version.
configurator: ../modules/webhooks/configurator.yaml
manifests: [../modules/webhooks/crd.yaml]
steps:
  - apply: {apiVersion: example.com/v1, kind: Widget, metadata: {name: a, namespace: default}, spec: {size: 3, mode: keep}}
  - restart: {}
  - denied:
      message: spec.replicas must be at most 10
      apply: {apiVersion: example.com/v1, kind: Widget, metadata: {name: b, namespace: default}, spec: {size: 11}}
  - denied:
      message: the widget is protected
      delete: {apiVersion: example.com/v2, kind: Widget, name: a, namespace: default}
expect:
  objects:
    - {apiVersion: example.com/v2, kind: Widget, metadata: {name: a, namespace: default}, spec: {replicas: 3, color: blue}, status: {seen: 3}}
