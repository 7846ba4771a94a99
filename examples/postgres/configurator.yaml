apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: postgres, namespace: default}
spec:
  # A resync repairs what someone has changed inside the server.
  watch: {apiVersion: example.com/v1, kind: Postgres, resyncPeriod: 30m}
  module: {file: postgres.wasm}
  serviceAccountName: postgres-operator
  manages: [{apiVersion: v1, kind: Service}, {apiVersion: apps/v1, kind: StatefulSet}]
  statusConditions: true
  # Room for a dump of 8 MiB.
  limits: {inputSize: 16Mi, outputSize: 12Mi, memory: 192Mi, deadline: 10s}
  endpoints:
    - name: store
      fromObject: {url: .spec.backup.url, region: .spec.backup.region, secret: .spec.backup.secretName, ca: .spec.backup.caPem}
      sigv4: {service: s3}
  capabilities:
    exec: [{pods: ["*-postgres-0"], containers: [postgres], programs: [psql, pg_dumpall]}]
    http: [{hosts: ["s3.example.com"], methods: [PUT, HEAD]}]
    kubernetes:
      - {apiGroups: [""], resources: [secrets], names: ["*-login"], verbs: [get, create, replace]}
