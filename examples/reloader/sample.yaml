apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: default}
data: {color: red}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: default, labels: {example.com/reload: "true"}}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          image: nginx:1
          envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: login, optional: true}}]
