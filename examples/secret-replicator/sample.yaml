apiVersion: v1
kind: Namespace
metadata: {name: shop, labels: {team: web}}
---
apiVersion: v1
kind: Secret
metadata: {name: registry, namespace: shared, annotations: {example.com/replicate-to: team=web}}
data: {password: Zmlyc3Q=}
