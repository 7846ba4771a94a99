# Checks the result and the numbers of requests. These numbers hold only in virtual time, with a cloud whose operations end at once.
# The test resets the fake cloud in tests/src/cloud.rs, so it must run alone.
apiVersion: infra.testplane.io/v1alpha1
kind: IntegrationTest
metadata: {name: an-instance-moves-exactly}
spec:
  bindings: {cloud: "https://api.cloud.example.org"}
  steps:
    - name: reset
      http: {method: POST, url: "${bindings.cloud}/reset"}
    - name: move
      resource:
        manifest:
          apiVersion: network.example.org/v1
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
      waitSeconds: 30
      timeoutSeconds: 31
      expectations:
        allOf:
          - function: Partial
            params:
              object:
                status:
                  phase: Succeeded
                  instances: {ins-99: {state: Moved, interfaces: {eni-99-second: {ip: 10.0.2.109, publicAddress: eip-99}}}}
          - {function: RequestsMade, params: {configurator: move-to-vpc, target: http, verb: POST, value: 6}}
          - {function: RequestsMade, params: {configurator: move-to-vpc, target: http, verb: GET, value: 21}}
          - {function: RequestsMade, params: {configurator: move-to-vpc, target: http, status: 200, value: 23}}
          - {function: RequestsMade, params: {configurator: move-to-vpc, target: secretstore, value: 32}}
          - {function: RequestsMade, params: {configurator: move-to-vpc, status: 409, value: 0}}
