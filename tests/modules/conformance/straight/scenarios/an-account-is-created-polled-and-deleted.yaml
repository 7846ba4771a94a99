description: A handler reads both stores and an endpoint, waits out an outage, uses the result of a write, requeues, and cleans up
configurator: ../account.yaml
manifests: [../objects.yaml]
config: {basic/zone: north}
secrets: {token: confidential}
http:
  - {method: GET, url: "*/ada", status: 404, times: 1}
  - {method: POST, url: "*/ada", status: 201, body: '{"id":7}', times: 1}
  - {method: GET, url: "*/ada", body: '{"id":8}'}
  - {method: DELETE, url: "*/ada", status: 204, times: 1}
faults:
  - {request: "read#http *", kind: HttpUnavailable, times: 1}
steps:
  - wait: 90m
  - delete: {apiVersion: test.example/v1, kind: App, namespace: default, name: shop}
expect:
  absent: [{apiVersion: test.example/v1, kind: App, namespace: default, name: shop}]
