description: A Deployment of the namespace gets its budget, and one of another namespace does not
objects:
  - {apiVersion: v1, kind: Namespace, metadata: {name: team-a}}
  - {apiVersion: v1, kind: Namespace, metadata: {name: team-b}}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {namespace: team-a, name: web}
    spec: &spec
      replicas: 3
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec: {containers: [{name: web, image: "web:1"}]}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {namespace: team-b, name: web}
    spec: *spec
expect:
  objects:
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {namespace: team-a, name: web}
      spec: {maxUnavailable: 1, selector: {matchLabels: {app: web}}}
