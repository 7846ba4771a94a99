description: A set has a key of the config store, secrets and an object, and repairs drift in the stores
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: shops}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}]}
    sets: {pollInterval: 1m}
    parameters:
      root:
        desired:
          entries:
            - name: page
              dependsOn: [token]
              object: {apiVersion: v1, kind: ConfigMap, metadata: {name: "{name}-page"}, data: {greeting: hello}}
            - {name: token, onExisting: adopt, dependsOn: [password, limits], secret: token, value: {user: web, password: correct-horse}}
            - {name: password, secret: password}
            - {name: limits, onExisting: adopt, config: [limits, "10"]}
    capabilities:
      kubernetes:
        - {apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [apply, get, delete, watch]}
      configstore:
        - {prefixes: ["basic/limits"], verbs: [get, create, update, delete]}
      secretstore:
        - {names: [token, password], verbs: [get, create, update, delete]}
objects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: books, namespace: default, labels: {handled: "yes"}}}
steps:
  - config: {basic/limits: "99"}
  - wait: 2m
  - secrets: {token: stolen, password: null}
  - wait: 2m
expect:
  config: {basic/limits: "10"}
  secrets: [token, password]
  events: [DriftRepaired]
