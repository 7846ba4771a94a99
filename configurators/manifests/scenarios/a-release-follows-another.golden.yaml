end:
  config: {}
  events:
  - "DriftRepaired: ConfigMap shop/settings was repaired after an external change: 1 conflict: conflict with \"scenario\": .data.color (Conflict)"
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - kubernetes: list configmaps shop/
      labelSelector: manifests.configurator.dev/application=web,manifests.configurator.dev/revision=1
      name: manifests
  - attempt: 1
    desired:
      entries:
      - dependsOn:
        - ConfigMap settings
        name: Deployment.apps web
        object:
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: web
          spec:
            selector:
              matchLabels:
                app: web
            template:
              metadata:
                labels:
                  app: web
              spec:
                containers:
                - envFrom:
                  - configMapRef:
                      name: settings
                  image: web:1
                  name: web
      - name: ConfigMap settings
        object:
          apiVersion: v1
          data:
            color: blue
          kind: ConfigMap
          metadata:
            name: settings
      - name: Service web
        object:
          apiVersion: v1
          kind: Service
          metadata:
            name: web
          spec:
            ports:
            - port: 80
            selector:
              app: web
      terminationPolicyAt: .spec.terminationPolicy
    phase: apply
    requests: []
  ends:
  - waits for members of its set
  objects:
  - Added shop/web
- calls:
  - attempt: 1
    phase: root
    requests:
    - kubernetes: list configmaps shop/
      labelSelector: manifests.configurator.dev/application=web,manifests.configurator.dev/revision=2
      name: manifests
  - attempt: 1
    desired:
      entries:
      - name: ConfigMap settings
        object:
          apiVersion: v1
          data:
            color: green
          kind: ConfigMap
          metadata:
            name: settings
      terminationPolicyAt: .spec.terminationPolicy
    phase: apply
    requests: []
  ends:
  - succeeded
  objects:
  - Modified shop/web
- calls: []
  chain: deletion
  ends:
  - succeeded
  objects:
  - Deleted shop/web
