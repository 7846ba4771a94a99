apiVersion: infra.testplane.io/v1alpha1
kind: LoadTest
metadata: {name: api-stays-ready}
spec:
  target:
    resource:
      manifest:
        - {apiVersion: v1, kind: Service, metadata: {name: api}, spec: {selector: {app: api}, ports: [{port: 80}]}}
        - {apiVersion: v1, kind: Pod, metadata: {name: api, labels: {app: api}}, spec: {containers: [{name: api, image: "api:1"}]}}
    readyCondition: {allOf: [{function: PodReady}]}
  workload:
    envInjection:
      - {name: TARGET_HOST, extract: {function: FieldPath, params: {path: spec.clusterIP}}}
    resources:
      - manifest:
          apiVersion: v1
          kind: Pod
          metadata: {name: client}
          spec:
            containers:
              - name: client
                image: "client:1"
                env:
                  - name: TARGET_HOST
                    valueFrom: {fieldRef: {fieldPath: "metadata.annotations['testplane.io/inject-target-host']"}}
  expectations: {intervalSeconds: 1, allOf: [{function: PodReady}]}
  durationSeconds: 2
  cleanup: {policy: Always}
