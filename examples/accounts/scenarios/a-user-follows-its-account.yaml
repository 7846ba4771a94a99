description: The user is created, changed, and deleted after an outage of the API
manifests: [../definition.yaml, ../account.yaml]
http:
  - {method: GET, url: "endpoint://users/ada", status: 404, times: 1}
  - {method: POST, url: "endpoint://users/ada", status: 201, body: '{"id": 7, "role": "reader"}', times: 1}
  - {method: GET, url: "endpoint://users/ada", body: '{"id": 7, "role": "reader"}'}
  - {method: PATCH, url: "endpoint://users/ada", body: '{"id": 7, "role": "admin"}'}
  - {method: DELETE, url: "endpoint://users/ada", status: 503, times: 1}
  - {method: DELETE, url: "endpoint://users/ada", status: 204}
steps:
  - apply: {apiVersion: example.com/v1, kind: Account, metadata: {name: ada, namespace: default}, spec: {role: admin}}
  - delete: {apiVersion: example.com/v1, kind: Account, namespace: default, name: ada}
