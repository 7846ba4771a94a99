description: A key is written when the Job before it is complete, and the next phase sees the Job as it was then
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: migrations}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}, {name: tell, handler: root}]}
    parameters:
      root:
        graph: true
        requests:
          - {name: version, put: {key: version, value: "2"}, dependsOn: [migrate]}
          - name: migrate
            readyWhen: healthy
            kubernetes:
              verb: apply
              group: batch
              plural: jobs
              kind: Job
              namespace: default
              name: migrate
              body:
                spec: {template: {spec: {restartPolicy: Never, containers: [{name: migrate, image: "migrate:2"}]}}}
      tell:
        requests:
          - {name: told, put: {key: told, value: "yes"}}
    capabilities:
      kubernetes:
        - {apiGroups: [batch], resources: [jobs], namespaces: ["*"], verbs: [apply, get]}
      configstore:
        - {prefixes: ["basic/"], verbs: [update]}
objects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: web, namespace: default, labels: {handled: "yes"}}}
steps:
  - wait: 10m
  - status:
      apiVersion: batch/v1
      kind: Job
      metadata: {namespace: default, name: migrate}
      status: {succeeded: 1, conditions: [{type: Complete, status: "True"}]}
expect:
  config: {basic/told: "yes", basic/version: "2"}
