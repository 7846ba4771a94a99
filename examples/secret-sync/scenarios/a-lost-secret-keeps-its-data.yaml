description: The Secret keeps its data when the provider no longer has it, and the failure shows
manifests: [../definition.yaml]
objects:
  - {apiVersion: example.com/v1, kind: SyncedSecret, metadata: {namespace: default, name: db}, spec: {provider: azure, path: db}}
http:
  - {url: "endpoint://azure/db?*", body: '{"value": "of-azure"}', times: 1}
  - {url: "endpoint://azure/db?*", status: 404}
steps:
  - wait: 6m
expect:
  failures: [default/db]
  objects:
    - {apiVersion: v1, kind: Secret, metadata: {namespace: default, name: db}, data: {value: b2YtYXp1cmU=}}
    - {apiVersion: example.com/v1, kind: SyncedSecret, metadata: {namespace: default, name: db}, status: {conditions: [{type: Ready, status: "False"}]}}
