apiVersion: v1
kind: Secret
metadata: {name: reports, namespace: default}
stringData: {token: token-of-the-fixture}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: yearly, namespace: default, labels: {role: report}}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: reports}
spec:
  watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {role: report}}}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
  endpoints:
    - name: reports
      url: http://127.0.0.1:0/reports
      header: {prefix: "Bearer ", secret: {name: reports, namespace: default}}
  parameters:
    root:
      # Only the stored request has the first time.
      requests: [{name: send, http: {method: POST, url: "endpoint://reports/{name}", body: "written at {now}"}}]
  capabilities:
    http: [{hosts: ["127.0.0.1:*"], methods: [POST]}]
