description: Commands, logs, reviews and the version get the responses of the scenario
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: Configurator
  metadata: {name: database, namespace: default}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, fieldSelector: metadata.name=db}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}, {name: report, handler: root}]}
    parameters:
      root:
        serial: true
        requests:
          - name: ready
            extension: {extension: configurator.dev/exec, verb: create, target: default/db-0, body: {command: [pg_isready, -q]}}
          - name: rotate
            onError: catch
            extension: {extension: configurator.dev/exec, verb: create, target: default/db-0, body: {command: [psql], stdin: "ALTER ROLE app PASSWORD 'new-{seed}'"}}
          - name: slow
            onError: catch
            timeoutMs: 1000
            extension: {extension: configurator.dev/exec, verb: create, target: default/db-0, body: {command: [psql], stdin: VACUUM}}
          - name: dump
            extension: {extension: configurator.dev/exec, verb: create, target: default/db-0, body: {command: [pg_dump], binary: true, limitBytes: 3}}
          - name: log
            onError: catch
            kubernetes: {verb: get, plural: pods, kind: Pod, namespace: default, name: db-0, subresource: log}
          - name: review
            kubernetes: {verb: create, group: authorization.k8s.io, plural: localsubjectaccessreviews, kind: LocalSubjectAccessReview, namespace: default, body: {spec: {user: ann}}}
          - name: version
            kubernetes: {verb: get, version: "", plural: "", kind: "", name: version}
      report:
        requests: [{name: put, put: {key: results, value: "{results}"}}]
    capabilities:
      configstore: [{prefixes: [""], verbs: [update]}]
      exec: [{pods: [db-0], programs: [pg_dump, pg_isready, psql]}]
      kubernetes:
        - {apiGroups: [""], resources: [pods], subresources: [log], verbs: [get]}
        - {apiGroups: [authorization.k8s.io], resources: [localsubjectaccessreviews], verbs: [create]}
objects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: db, namespace: default}}
exec:
  - {pod: default/other, command: ["*"], exitCode: 1}
  - {container: other, command: ["*"], exitCode: 1}
  - {command: [pg_isready, -q, "*"], exitCode: 1}
  - {command: [pg_isready], exitCode: 2, stderr: no response, times: 1}
  - {command: [pg_isready], stdout: accepting connections, delay: 5s}
  - {command: [psql], stdin: "ALTER ROLE *", lost: true}
  - {command: [psql], delay: 2s}
  - {command: [pg_dump], stdoutBase64: ////AAAA}
logs:
  - {previous: true, log: crashed}
  - {pod: default/db-0, log: ready}
reviews:
  - {kind: LocalSubjectAccessReview, spec: {user: bob}, status: {allowed: false}}
  - {kind: LocalSubjectAccessReview, spec: {user: ann}, status: {allowed: true}}
serverVersion: v1.31.2
