description: Configurators with only webhooks review scale, read from the cache, and name the invalid fields.
configurator: ../modules/webhooks/scaled.yaml
manifests: [../modules/webhooks/crd.yaml]
steps:
  - apply:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web, namespace: default, labels: {checked: "true"}}
      spec:
        selector: {matchLabels: {app: web}}
        template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: web}]}}
  - scale: {apiVersion: apps/v1, kind: Deployment, namespace: default, name: web, replicas: 10}
  - denied:
      message: at most 10
      scale: {apiVersion: apps/v1, kind: Deployment, namespace: default, name: web, replicas: 11}
  - apply:
      apiVersion: configurator.dev/v1alpha1
      kind: ClusterConfigurator
      metadata: {name: reader}
      spec:
        watch: {apiVersion: example.com/v1, kind: Widget}
        module: {file: webhooks.wasm}
        cache: {reads: true}
        capabilities: {kubernetes: [{apiGroups: [""], resources: [configmaps], namespaces: [default], verbs: [get]}]}
        webhooks: {validate: {handler: check}}
  - denied:
      causes: [{field: spec.size, message: at most 5}, {field: spec.note}]
      apply: {apiVersion: example.com/v1, kind: Widget, metadata: {name: a, namespace: default}, spec: {size: 6, note: settings}}
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: default}}
  - restart: {}
  - apply: {apiVersion: example.com/v1, kind: Widget, metadata: {name: a, namespace: default}, spec: {size: 5, note: settings}}
expect:
  objects:
    - {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: default}, spec: {replicas: 10}}
