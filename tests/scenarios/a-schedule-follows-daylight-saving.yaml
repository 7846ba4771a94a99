description: A schedule runs an object once a day, also on the day that lacks its time
start: 2026-03-28T00:00:00.000Z
limit: 72h
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: nightly}
  spec:
    watch:
      apiVersion: v1
      kind: ConfigMap
      fieldSelector: metadata.name=web
      schedule: {cron: "30 2 * * *", timeZone: Europe/Berlin}
      events: []
      resyncPeriod: 0s
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}]}
    parameters:
      root:
        requests: [{name: last, put: {key: last, value: "{event} at {now}"}}]
    capabilities:
      configstore: [{prefixes: [""], verbs: [update]}]
objects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: web, namespace: default}}
steps:
  - wait: 50h
