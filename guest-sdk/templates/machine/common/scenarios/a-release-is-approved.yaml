description: A Release goes live after its approval
recovery: true
manifests: [../crd.yaml]
objects:
  - {apiVersion: example.org/v1, kind: Release, metadata: {namespace: default, name: web}, spec: {version: 1.4.0}}
steps:
  - wait: 1h
  - apply:
      apiVersion: configurator.dev/v1alpha1
      kind: Command
      metadata: {namespace: default, name: approve-web}
      spec:
        configurator: {kind: ClusterConfigurator, name: my-module}
        target: {kind: Release, name: web, uid: uid-of(Release default/web)}
        verb: Approve
        requestedBy: ann@example.org
expect:
  objects:
    - {apiVersion: example.org/v1, kind: Release, metadata: {namespace: default, name: web}, status: {phase: Released}}
    - {apiVersion: v1, kind: ConfigMap, metadata: {namespace: default, name: web-live}, data: {version: 1.4.0}}
