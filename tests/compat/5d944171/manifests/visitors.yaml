apiVersion: v1
kind: ConfigMap
metadata: {name: ann, namespace: default, labels: {role: visitor}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: bob, namespace: default, labels: {role: visitor}}
