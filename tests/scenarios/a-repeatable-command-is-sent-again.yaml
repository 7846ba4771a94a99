description: The host repeats a command whose response is lost, if the handler has marked it as repeatable
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: Configurator
  metadata: {name: database, namespace: default}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, fieldSelector: metadata.name=db}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}]}
    parameters:
      root:
        requests:
          - name: ready
            extension: {extension: configurator.dev/exec, verb: create, target: default/db-0, body: {command: [pg_isready], repeatable: true}}
    capabilities:
      exec: [{pods: [db-0], programs: [pg_isready]}]
objects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: db, namespace: default}}
exec:
  - {command: [pg_isready], lost: true, times: 1}
  - {command: [pg_isready], stdout: accepting connections}
