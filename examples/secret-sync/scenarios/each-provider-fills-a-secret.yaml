description: Each provider fills a Secret, which follows a rotation
manifests: [../definition.yaml, ../example/sample.yaml]
http:
  - {url: "endpoint://vault/shop/db", body: '{"data": {"data": {"password": "first-of-vault", "port": 5432}}}', times: 1}
  - {url: "endpoint://vault/shop/db", body: '{"data": {"data": {"password": "second-of-vault"}}}'}
  - {method: POST, url: "endpoint://aws/", body: '{"SecretString": "of-amazon"}'}
  - {url: "endpoint://google/shop/secrets/db/versions/latest:access", body: '{"payload": {"data": "b2YtZ29vZ2xl"}}'}
  - {url: "endpoint://azure/shop-db?api-version=7.4", body: '{"value": "of-azure"}'}
steps:
  - wait: 6m
expect:
  objects:
    - {apiVersion: v1, kind: Secret, metadata: {namespace: shop, name: vault}, data: {password: c2Vjb25kLW9mLXZhdWx0, port: null}}
    - {apiVersion: v1, kind: Secret, metadata: {namespace: shop, name: aws}, data: {value: b2YtYW1hem9u}}
    - {apiVersion: v1, kind: Secret, metadata: {namespace: shop, name: google}, data: {value: b2YtZ29vZ2xl}}
    - {apiVersion: v1, kind: Secret, metadata: {namespace: shop, name: azure}, data: {value: b2YtYXp1cmU=}}
