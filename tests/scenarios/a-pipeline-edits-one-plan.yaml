description: Steps read, add, replace and remove, and the host executes the plan once
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: piped}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    chain:
      phases:
        - name: root
          pipeline:
            - name: defaults
              handler: root
              parameters:
                script:
                  requests:
                    - {name: level, put: {key: level, value: info}}
                    - {name: debug, put: {key: debug, value: "on"}}
                    - {name: region, put: {key: region, value: north}}
            - name: overrides
              handler: root
              parameters:
                scripts:
                  - reads: [{name: overrides, getConfigMap: overrides}]
                  - requests: [{name: level, put: {key: level, value: warn}}]
                    removeFromPlan: [debug]
                    stop: true
            - name: skipped
              handler: root
              parameters: {script: {misbehave: panic}}
    capabilities:
      kubernetes: [{apiGroups: [""], resources: [configmaps], namespaces: [default], verbs: [get]}]
      configstore: [{prefixes: [""], verbs: [update]}]
objects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: overrides, namespace: default}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: web, namespace: default, labels: {handled: "yes"}}}
expect:
  config: {basic/level: warn, basic/debug: null, basic/region: north}
