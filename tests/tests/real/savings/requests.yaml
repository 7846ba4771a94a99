apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: requests}
spec:
  watch: {apiVersion: savings.example/v1, kind: Site}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}, {name: remedy}]}
  cache: {reads: true, dependencies: true}
  statusConditions: true
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [serviceaccounts], namespaces: ["*"], verbs: [list]}
      - {apiGroups: [""], resources: [configmaps, services], namespaces: ["*"], verbs: [get, apply, delete, watch]}
      - {apiGroups: [apps], resources: [deployments], namespaces: ["*"], verbs: [apply]}
      - {apiGroups: [savings.example], resources: [sites], subresources: [status], namespaces: ["*"], verbs: [patch]}
  parameters:
    root:
      requests:
        - {name: accounts, kubernetes: {verb: list, plural: serviceaccounts, kind: ServiceAccount, namespace: "{namespace}"}}
    remedy:
      status: {text: "{name}", results: "{results}"}
      requests:
        - name: output
          declarative: true
          apply: {apiVersion: v1, kind: ConfigMap, metadata: {namespace: "{namespace}", name: "{name}-output"}, data: {text: "{name}"}}
        - name: service
          kubernetes:
            {verb: apply, plural: services, kind: Service, namespace: "{namespace}", name: "{name}", body: {spec: {ports: [{port: 80}]}}}
        - name: deployment
          kubernetes:
            verb: apply
            group: apps
            plural: deployments
            kind: Deployment
            namespace: "{namespace}"
            name: "{name}"
            body:
              spec:
                selector: {matchLabels: {app: "{name}"}}
                template:
                  metadata: {labels: {app: "{name}"}}
                  spec: {containers: [{name: main, image: web, resources: {requests: {cpu: "0.5"}}}]}
        - name: note
          kubernetes:
            verb: patch
            group: savings.example
            plural: sites
            kind: Site
            subresource: status
            namespace: "{namespace}"
            name: "{name}"
            body: {status: {note: patched}}
