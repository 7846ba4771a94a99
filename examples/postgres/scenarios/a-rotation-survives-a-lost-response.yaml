description: A password is due at 08:05. The response of psql is lost, and a later run promotes the staged password
manifests: [../definition.yaml]
objects:
  - apiVersion: v1
    kind: Secret
    metadata:
      name: shop-postgres-login
      namespace: default
      labels: {example.com/postgres: shop}
      annotations: {example.com/user: postgres, example.com/rotated-at: "2026-01-31T07:05:00Z"}
    stringData: {password: the-first-one}
  - {apiVersion: example.com/v1, kind: Postgres, metadata: {name: shop, namespace: default}, spec: {rotationHours: 1}}
exec:
  - {command: [psql], stdin: "*the-first-one*", stdout: "synced\n"}
  - {command: [psql, --tuples-only], stdout: ""}
  - {command: [psql], lost: true, times: 1}
  - {command: [psql], stdout: "synced\n"}
steps:
  - status:
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: shop-postgres, namespace: default}
      status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1, currentReplicas: 1, updatedReplicas: 1}
  - wait: 6m
