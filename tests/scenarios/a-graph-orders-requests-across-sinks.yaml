description: Secret store, HTTP and extension requests wait for one another, and a failure stops only its dependents
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: sites}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    # Only a phase that has a successor can catch a failure.
    chain: {phases: [{name: root}, {name: next, handler: root}]}
    parameters:
      root:
        graph: true
        requests:
          - {name: done, dependsOn: [read], put: {key: done, value: "yes"}}
          # In list order, this read would find no secret.
          - {name: read, dependsOn: [record], readSecret: web}
          - {name: record, dependsOn: [site], extension: {extension: dns, verb: upsert, target: example.org/web, body: {a: 1}}}
          - {name: site, dependsOn: [password], http: {method: PUT, url: "https://api.example/sites/web"}}
          - {name: password, secret: web}
          # The first request of this branch fails.
          - {name: mail-password, onError: catch, secret: mail}
          - {name: mail-site, dependsOn: [mail-password], http: {method: PUT, url: "https://api.example/sites/mail"}}
          - {name: mail-record, dependsOn: [mail-site], extension: {extension: dns, verb: upsert, target: example.org/mail, body: {a: 2}}}
          - {name: mail-done, dependsOn: [mail-record], put: {key: mail-done, value: "yes"}}
    capabilities:
      configstore:
        - {prefixes: ["basic/"], verbs: [update]}
      secretstore:
        - {names: ["*"], verbs: [get, create]}
      http:
        - {hosts: ["api.example"], methods: ["*"]}
      extension:
        - {extensions: [dns], targets: ["example.org/*"], verbs: [upsert]}
objects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: web, namespace: default, labels: {handled: "yes"}}}
http:
  - {method: PUT, url: "https://api.example/sites/*"}
extensions:
  - {extension: dns}
faults:
  - {request: mail-password, kind: ResourcePermission, times: 1}
expect:
  secrets: [web]
  config: {basic/done: "yes", basic/mail-done: null}
