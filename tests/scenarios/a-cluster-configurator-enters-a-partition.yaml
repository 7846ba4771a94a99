description: A ClusterConfigurator reads and writes in the partition of a namespace that its rules name
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: visitor}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}]}
    retry: {maxAttempts: 1}
    parameters:
      root:
        requests:
          - {name: password, partition: team-a, readSecret: database}
          - {name: made, partition: team-a, secret: cache}
          - {name: region, partition: team-a, put: {key: region, value: north}}
          - {name: own, put: {key: region, value: south}}
          - {name: other, partition: team-b, readSecret: database, onError: drop}
    capabilities:
      configstore:
        - {prefixes: ["basic/"], verbs: [update]}
        - {namespaces: [team-a], prefixes: ["basic/"], verbs: [update]}
      secretstore:
        - {namespaces: [team-a], names: ["*"], verbs: [get, create]}
objects:
  - {apiVersion: v1, kind: Namespace, metadata: {name: team-a}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: web, namespace: default, labels: {handled: "yes"}}}
secrets: {"namespaces/team-a/uid-of(Namespace team-a)/database": correct-horse-battery}
expect:
  config:
    basic/region: south
    namespaces/team-a/uid-of(Namespace team-a)/basic/region: north
  secrets: ["namespaces/team-a/uid-of(Namespace team-a)/cache"]
