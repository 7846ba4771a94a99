description: Hooks run around the steps of a flow, whose arguments and results bypass them. Only a failed flow runs onFailure
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: audited}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    machine:
      state: {in: ConfigStore}
      phases:
        - {name: Creating, flow: create, onDone: Running, onError: Interrupted}
        - {name: Running, stable: true}
        - {name: Interrupted, stable: true}
      flows:
        create:
          hooks: {onStart: remedy, beforeStep: remedy, afterStep: remedy, onEnd: remedy, onFailure: remedy}
          steps:
            - name: disk
              handler: root
              parameters:
                script: {pass: {size: 3}, output: 7, requests: [{name: disk, put: {key: "disk-{name}", value: ready}}]}
            - name: pod
              handler: root
              parameters:
                script:
                  requests: [{name: pod, put: {key: "pod-{name}", value: "{args} {results}"}}]
                  ifNamed: {bad: {fail: {message: no quota, isFatal: true}}}
    parameters:
      remedy:
        requests: [{name: audit, put: {key: "audit-{name}", value: "outputs: {outputs}"}}]
    capabilities:
      configstore: [{prefixes: [""], verbs: [update]}]
objects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: good, namespace: default, labels: {handled: "yes"}}}
steps:
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: bad, namespace: default, labels: {handled: "yes"}}}
