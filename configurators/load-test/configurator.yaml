# Apply this file in each namespace that runs tests. A test then has the permissions of this ServiceAccount, within the policy of the
# namespace.
apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: load-test}
spec:
  serviceAccountName: testplane
  watch: {apiVersion: infra.testplane.io/v1alpha1, kind: LoadTest}
  module: {file: load_test.wasm}
  machine:
    requeueAfter: 5s
    phases:
      - {name: Pending, pipeline: [{name: check}], next: [Initializing, Failed], onError: Aborting}
      - {name: Initializing, pipeline: [{name: initialize}], next: [Running, Failed], onError: Aborting}
      - {name: Running, pipeline: [{name: run}], next: [Succeeded, Failed], onError: Aborting, retry: {threshold: 10}}
      - {name: Aborting, pipeline: [{name: abort}], next: [Failed, Aborted], onError: Aborted, retry: {threshold: 10}}
      - {name: Succeeded, terminal: true}
      - {name: Failed, terminal: true}
      - {name: Aborted, terminal: true}
  limits: {deadline: 10s, memory: 256Mi, inputSize: 32Mi, outputSize: 16Mi}
  # The kinds that tests may use. Add your own, `http` rules for webhooks and probes, and `extension` rules for faults and measurements.
  capabilities:
    kubernetes:
      - apiGroups: [""]
        resources: [configmaps, persistentvolumeclaims, pods, services]
        verbs: &verbs [get, list, create, replace, apply, patch, delete]
      - {apiGroups: [""], resources: [events], verbs: [list]}
      - {apiGroups: [apps], resources: [daemonsets, deployments, statefulsets], verbs: *verbs}
      - {apiGroups: [apps], resources: [deployments, statefulsets], subresources: [scale], verbs: [patch]}
      - {apiGroups: [batch], resources: [cronjobs, jobs], verbs: *verbs}
