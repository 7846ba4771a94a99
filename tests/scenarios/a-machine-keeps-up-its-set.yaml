description: A machine is running once the Deployment of its set is ready. Its upkeep repairs drift, and the set is deleted with the owner
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: shops}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {handled: "yes"}}}
    module: {file: scripted.wasm}
    machine:
      state: {in: ConfigStore}
      phases:
        - {name: Creating, handler: root, onDone: Running}
        - {name: Running, stable: true, upkeep: root}
    sets: {}
    parameters:
      Creating: &set
        desired:
          entries:
            - name: page
              dependsOn: [web]
              object: {apiVersion: v1, kind: ConfigMap, metadata: {name: "{name}-page"}, data: {greeting: hello}}
            - name: web
              object:
                apiVersion: apps/v1
                kind: Deployment
                metadata: {name: "{name}-web"}
                spec:
                  replicas: 1
                  selector: {matchLabels: {app: web}}
                  template:
                    metadata: {labels: {app: web}}
                    spec: {containers: [{name: web, image: "web:1"}]}
      Running: *set
    capabilities:
      kubernetes:
        - {apiGroups: ["", apps], resources: [configmaps, deployments], namespaces: ["*"], verbs: [apply, get, delete, watch]}
objects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: books, namespace: default, labels: {handled: "yes"}}}
steps:
  - wait: 10m
  - status:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {namespace: default, name: books-web}
      status:
        observedGeneration: 1
        replicas: 1
        updatedReplicas: 1
        readyReplicas: 1
        availableReplicas: 1
        conditions: [{type: Available, status: "True"}]
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: books-page, namespace: default}, data: {greeting: mine}}
  - delete: {apiVersion: v1, kind: ConfigMap, namespace: default, name: books-page}
