description: A MyKind goes live after its approval
manifests: [../crd.yaml]
objects:
  - {apiVersion: example.org/v1, kind: MyKind, metadata: {namespace: default, name: web}, spec: {version: 1.4.0}}
steps:
  - wait: 1h
  - apply:
      apiVersion: configurator.dev/v1alpha1
      kind: Command
      metadata: {namespace: default, name: approve-web}
      spec:
        configurator: {kind: ClusterConfigurator, name: my-module}
        target: {kind: MyKind, name: web, uid: uid-of(MyKind default/web)}
        verb: Approve
        requestedBy: ann@example.org
expect:
  objects:
    - {apiVersion: example.org/v1, kind: MyKind, metadata: {namespace: default, name: web}, status: {phase: Released}}
    - {apiVersion: v1, kind: ConfigMap, metadata: {namespace: default, name: web-live}, data: {version: 1.4.0}}
