description: An instance with a second interface and a public address moves after an approval, across a host restart
manifests: [../crd.yaml]
secrets: {cloud-key: the-key-that-nobody-may-see}
objects:
  - apiVersion: network.example.org/v1
    kind: MoveToVpc
    metadata: {name: web, namespace: default}
    spec:
      appId: "1250000001"
      secretId: AKID
      secretKey: cloud-key
      region: north
      srcVpcId: vpc-old
      dstVpcId: vpc-new
      keepIps: true
      manuallyConfirm: true
http:
  - {url: "*/account", body: '{"appId":"1250000001","uin":"100000000001"}'}
  - {url: "*/vpcs/vpc-old", body: '{"id":"vpc-old","appId":"1250000001","region":"north","subnets":[{"id":"old-a","cidr":"10.0.1.0/24","zone":"north-1"}]}'}
  - {url: "*/vpcs/vpc-new", body: '{"id":"vpc-new","appId":"1250000001","region":"north","subnets":[{"id":"new-a","cidr":"10.0.0.0/16","zone":"north-1"}]}'}
  - {url: "*/vpcs/vpc-new/addresses", body: '{"addresses":["10.0.9.9"]}'}
  - url: "*/instances?*"
    body: '{"instances":[{"id":"ins-1","state":"RUNNING","vpcId":"vpc-old","subnetId":"old-a","interfaces":[{"id":"eni-1","ip":"10.0.1.10","subnetId":"old-a","isFirst":true,"publicAddress":null},{"id":"eni-2","ip":"10.0.1.11","subnetId":"old-a","isFirst":false,"publicAddress":"eip-1"}]}]}'
  # The first attempt to create the interface is rate-limited.
  - {method: POST, url: "*/interfaces", status: 429, headers: {Retry-After: "7"}, times: 1, body: '{"code":"RequestLimitExceeded","message":"too many requests"}'}
  - {method: POST, url: "*/interfaces", status: 202, body: '{"operation":"op-1"}'}
  - {url: "*/operations/op-1", times: 1, body: '{"state":"RUNNING","percent":40}'}
  - {url: "*/operations/op-1", body: '{"state":"SUCCEEDED","result":{"id":"eni-9","ip":"10.0.1.11"}}'}
  - {method: POST, url: "*/interfaces/eni-2/detach", status: 202, body: '{"operation":"op-2"}'}
  - {method: POST, url: "*/instances/ins-1/migrate", status: 202, body: '{"operation":"op-2"}'}
  - {method: POST, url: "*/attachments", status: 202, body: '{"operation":"op-2"}'}
  - {url: "*/operations/op-2", body: '{"state":"SUCCEEDED","result":{}}'}
  - {method: POST, url: "*/addresses/eip-1/unbind", body: "{}"}
  - {method: POST, url: "*/addresses/eip-1/bind", body: "{}"}
steps:
  - restart: {}
  - apply:
      apiVersion: configurator.dev/v1alpha1
      kind: Command
      metadata: {name: confirm, namespace: default}
      spec:
        configurator: {kind: ClusterConfigurator, name: move-to-vpc}
        target: {kind: MoveToVpc, name: web, uid: uid-of(MoveToVpc default/web)}
        verb: Approve
        requestedBy: ann@example.org
  - wait: 1m
expect:
  objects:
    - apiVersion: network.example.org/v1
      kind: MoveToVpc
      metadata: {name: web, namespace: default}
      status: {phase: Succeeded, confirmed: true, instances: {ins-1: {state: Moved}}}
    - apiVersion: configurator.dev/v1alpha1
      kind: Command
      metadata: {name: confirm, namespace: default}
      status: {phase: Done}
