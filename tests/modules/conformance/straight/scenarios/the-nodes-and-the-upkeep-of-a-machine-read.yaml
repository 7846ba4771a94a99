description: A node sees no answers in its last entry, a node with `once` repeats a failed read, and the upkeep follows its member
configurator: ../machine.yaml
manifests: [../objects.yaml]
config: {basic/zone: north}
http:
  - {method: POST, url: "*/ada", status: 202, times: 1}
  - {method: GET, url: "*/ada", status: 200, times: 1}
faults:
  - {request: "read#secrets default/login", kind: ApiServerUnavailable, times: 1}
steps:
  - wait: 2m
  - status: {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: default}, status: {replicas: 3, readyReplicas: 1}}
expect:
  objects:
    - {apiVersion: test.example/v1, kind: App, metadata: {name: shop, namespace: default}, status: {earlier: 1, polled: 200, listed: 1, ready: 1}}
