apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: sets}
spec:
  watch: {apiVersion: savings.example/v1, kind: Site}
  module: {file: scripted.wasm}
  # The second phase receives the members.
  chain: {phases: [{name: root}, {name: remedy}]}
  cache: {reads: true}
  sets: {}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [get, apply, delete, watch]}
      - {apiGroups: [apps], resources: [deployments], namespaces: ["*"], verbs: [get, apply, delete, watch]}
  parameters:
    remedy:
      status: {text: "{name}"}
    root:
      desired:
        entries:
          - name: output
            object: {apiVersion: v1, kind: ConfigMap, metadata: {name: "{name}-output"}, data: {text: "{name}"}}
          - name: deployment
            readyWhen: exists
            object:
              apiVersion: apps/v1
              kind: Deployment
              metadata: {name: "{name}"}
              spec:
                selector: {matchLabels: {app: "{name}"}}
                template:
                  metadata: {labels: {app: "{name}"}}
                  # The server stores this quantity as `500m`.
                  spec: {containers: [{name: main, image: web, resources: {requests: {cpu: "0.5"}}}]}
