description: The key belongs to another account, so the move does not start
manifests: [../crd.yaml]
secrets: {cloud-key: the-key-that-nobody-may-see}
objects:
  - apiVersion: network.example.org/v1
    kind: MoveToVpc
    metadata: {name: web, namespace: default}
    spec: {appId: "7", secretId: AKID, secretKey: cloud-key, region: north, srcVpcId: vpc-old, dstVpcId: vpc-new, keepIps: false}
http:
  - {url: "*/account", body: '{"appId":"1250000001","uin":"100000000001"}'}
  - {url: "*/vpcs/*", body: '{"id":"vpc","appId":"7","region":"north","subnets":[]}'}
  - {url: "*/instances?*", body: '{"instances":[{"id":"ins-1","state":"RUNNING","vpcId":"vpc-old","subnetId":"old-a","interfaces":[]}]}'}
steps:
  - wait: 1m
expect:
  objects:
    - apiVersion: network.example.org/v1
      kind: MoveToVpc
      metadata: {name: web, namespace: default}
      status:
        phase: PreFailed
        reasons: {PreFlight: "the access key AKID belongs to the account 1250000001, not to 7"}
  events: [PhaseEntered]
