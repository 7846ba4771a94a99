description: A shared flow waits for a Command, and its last step fails
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: Configurator
  metadata: {name: rollouts}
  spec:
    watch: {version: v1, kind: ConfigMap, labelSelector: "tier in (gold,silver),!paused"}
    module: {file: scripted.wasm}
    mode: Machine
    instance: Reuse
    state: {in: ConfigStore}
    initialPhase: Rolling
    phases:
      - {name: Failed, terminal: true}
      - {name: Rolling, flow: roll, onError: Failed}
    capabilities:
      configstore: [{prefixes: [basic/], verbs: [update]}]
objects:
  - {apiVersion: configurator.dev/v1alpha1, kind: Flow, metadata: {name: spare}, spec: {steps: [{name: only, handler: root}]}}
  - apiVersion: configurator.dev/v1alpha1
    kind: Flow
    metadata: {name: roll}
    spec:
      steps:
        - name: gate
          handler: root
          parameters:
            scripts:
              - {wait: {signals: [go]}}
              - {requests: [{name: note, put: {key: "{name}", value: "{uid} {run} {seed}"}}], event: opened}
        - {name: check, handler: root, parameters: {script: {fail: {message: no capacity, isFatal: true}}}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: web, namespace: default, labels: {tier: gold}}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: api, namespace: default, labels: {tier: gold, paused: "true"}}}
steps:
  - restart:
      meanwhile: [{wait: 1s}]
  - apply:
      apiVersion: configurator.dev/v1alpha1
      kind: Command
      metadata: {name: go, namespace: default}
      spec: {configurator: rollouts, target: {name: web, uid: uid-of(ConfigMap default/web)}, verb: Signal, signal: {name: go}, by: tester}
  - delete: {apiVersion: configurator.dev/v1alpha1, kind: Flow, name: spare}
expect:
  objects:
    - {apiVersion: configurator.dev/v1alpha1, kind: Command, metadata: {name: go, namespace: default}, status: {phase: Done}}
    - {apiVersion: configurator.dev/v1alpha1, kind: Configurator, metadata: {name: rollouts}}
  absent: [{apiVersion: configurator.dev/v1alpha1, kind: Flow, name: spare}]
