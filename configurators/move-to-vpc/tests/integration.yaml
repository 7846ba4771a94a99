# Needs the fake cloud in tests/src/cloud.rs as the Configurator's endpoint, and the cloud's access key as the secret cloud-key.
apiVersion: infra.testplane.io/v1alpha1
kind: IntegrationTest
metadata: {name: an-instance-moves-after-an-approval}
spec:
  steps:
    - name: ask
      resource:
        manifest:
          apiVersion: &version network.example.org/v1
          kind: MoveToVpc
          metadata: {name: web}
          spec:
            appId: "1250000001"
            secretId: AKID-of-the-test
            secretKey: cloud-key
            region: north
            srcVpcId: vpc-old
            dstVpcId: vpc-new
            keepIps: true
            instances: [ins-99]
            manuallyConfirm: true
      expectations:
        holdsSeconds: 1
        allOf:
          - {function: FieldEquals, params: {path: status.state.InFlight.state.pause.progress.message, value: waiting for approval}}
          - {function: FieldEquals, params: {path: status.instances.ins-99.state, value: Pending}}
        never:
          - &failed {function: FieldMatches, params: {path: status.phase, pattern: Failed$}}
    - name: approve
      signal: {configurator: move-to-vpc, verb: Approve, target: {apiVersion: *version, kind: MoveToVpc, name: web}}
      expectations:
        allOf:
          - function: Partial
            params:
              object:
                status:
                  phase: Succeeded
                  instances: {ins-99: {state: Moved, interfaces: {eni-99-second: {ip: 10.0.2.109, publicAddress: eip-99}}}}
        never: [*failed]
