description: The store refuses the first upload, and the status shows only the second
manifests: [../definition.yaml, ../sample.yaml]
exec:
  - {command: [psql], stdout: "synced\n"}
  - {command: [pg_dumpall], stdout: "-- PostgreSQL database cluster dump complete\n--\n\n"}
http:
  - {method: PUT, url: "endpoint://store/default/shop/*T0800*", status: 500}
  - {method: PUT, url: "endpoint://store/default/shop/*"}
  - {method: HEAD, url: "endpoint://store/default/shop/*", headers: {content-length: "49", etag: '"153db1c59367e23234dac011ba2bed95"'}}
steps:
  - status:
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: shop-postgres, namespace: default}
      status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1, currentReplicas: 1, updatedReplicas: 1}
  - wait: 6m
expect:
  objects:
    - {apiVersion: example.com/v1, kind: Postgres, metadata: {name: shop, namespace: default}, status: {lastBackup: {bytes: 49}}}
