# Needs the fake cloud in tests/src/cloud.rs as the Configurator's endpoint, and the cloud's access key as the secret cloud-key.
apiVersion: infra.testplane.io/v1alpha1
kind: LoadTest
metadata: {name: moves-run-side-by-side}
spec:
  target:
    resource: {selector: {apiVersion: configurator.dev/v1alpha1, kind: ClusterConfigurator, name: move-to-vpc}}
  load:
    manifest:
      apiVersion: network.example.org/v1
      kind: MoveToVpc
      metadata: {name: move}
      spec:
        appId: "1250000001"
        secretId: AKID-of-the-test
        secretKey: cloud-key
        region: north
        srcVpcId: vpc-old
        dstVpcId: vpc-new
        keepIps: true
        instances: ["ins-1${load.index}"]
    readyWhen: object.status.phase == 'Succeeded'
    stages: [{qps: 3, seconds: 1}]
    minSamples: 3
    maxLagMillis: 10000
    settleSeconds: 120
