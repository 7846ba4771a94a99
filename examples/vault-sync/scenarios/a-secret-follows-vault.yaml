description: The Secret follows a rotation, and keeps its last data when the value disappears from Vault
manifests: [../definition.yaml, ../sample.yaml]
secrets: {namespaces/default/uid-of(Namespace default)/apps/db: {password: first}}
steps:
  - secrets: {namespaces/default/uid-of(Namespace default)/apps/db: {password: second}}
  - wait: 1m
  - secrets: {namespaces/default/uid-of(Namespace default)/apps/db: null}
  - wait: 1m
expect:
  objects:
    - {apiVersion: v1, kind: Secret, metadata: {name: db, namespace: default}, data: {password: c2Vjb25k}}
    - apiVersion: example.com/v1
      kind: VaultSecret
      metadata: {name: db, namespace: default}
      status: {conditions: [{type: Ready, status: "False", reason: NotInVault}]}
