description: The response to binding a public address is lost. The host does not resend the request, and a person checks and resumes the move
manifests: [../crd.yaml]
secrets: {cloud-key: the-key-that-nobody-may-see}
objects:
  - apiVersion: network.example.org/v1
    kind: MoveToVpc
    metadata: {name: web, namespace: default}
    spec: {appId: "7", secretId: AKID, secretKey: cloud-key, region: north, srcVpcId: vpc-old, dstVpcId: vpc-new, keepIps: false}
http:
  - {url: "*/account", body: '{"appId":"7","uin":"1"}'}
  - {url: "*/vpcs/vpc-old", body: '{"id":"vpc-old","appId":"7","region":"north","subnets":[{"id":"old-a","cidr":"10.0.1.0/24","zone":"north-1"}]}'}
  - {url: "*/vpcs/vpc-new", body: '{"id":"vpc-new","appId":"7","region":"north","subnets":[{"id":"new-a","cidr":"10.1.0.0/16","zone":"north-1"}]}'}
  # The handler reads the instance again after the response was lost, and finds the public address bound correctly.
  - url: "*/instances?ids=*"
    times: 1
    body: '{"instances":[{"id":"ins-1","state":"RUNNING","vpcId":"vpc-new","subnetId":"new-a","interfaces":[{"id":"eni-9","ip":"10.1.0.7","subnetId":"new-a","isFirst":false,"publicAddress":null}]}]}'
  - url: "*/instances?ids=*"
    body: '{"instances":[{"id":"ins-1","state":"RUNNING","vpcId":"vpc-new","subnetId":"new-a","interfaces":[{"id":"eni-9","ip":"10.1.0.7","subnetId":"new-a","isFirst":false,"publicAddress":"eip-1"}]}]}'
  - url: "*/instances?vpc=*"
    body: '{"instances":[{"id":"ins-1","state":"RUNNING","vpcId":"vpc-old","subnetId":"old-a","interfaces":[{"id":"eni-2","ip":"10.0.1.11","subnetId":"old-a","isFirst":false,"publicAddress":"eip-1"}]}]}'
  - {method: POST, url: "*/interfaces", status: 202, body: '{"operation":"op-1"}'}
  - {url: "*/operations/op-1", body: '{"state":"SUCCEEDED","result":{"id":"eni-9","ip":"10.1.0.7"}}'}
  - {method: POST, url: "*", status: 200, body: "{}"}
faults:
  # The second of the two requests with this name. It binds the address.
  - {request: eip-1, kind: HttpUnavailable, message: the connection broke off, after: 1, times: 1}
steps:
  - wait: 1m
  - apply:
      apiVersion: configurator.dev/v1alpha1
      kind: Command
      metadata: {name: go-on, namespace: default}
      spec:
        configurator: {kind: ClusterConfigurator, name: move-to-vpc}
        target: {kind: MoveToVpc, name: web, uid: uid-of(MoveToVpc default/web)}
        verb: Resume
        requestedBy: ann@example.org
  - wait: 1m
expect:
  objects:
    - apiVersion: network.example.org/v1
      kind: MoveToVpc
      metadata: {name: web, namespace: default}
      status: {phase: Succeeded}
  events: [OutcomeUnknown]
