description: The SDK discards the write and the status that follow a swallowed suspension, and six reads share a round
configurator: ../edges.yaml
manifests: [../objects.yaml]
config: {two/a/b: leaf}
expect:
  objects:
    - {apiVersion: test.example/v1, kind: App, metadata: {name: shop, namespace: default}, status: {found: 2, listed: 1}}
