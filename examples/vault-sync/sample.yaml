apiVersion: example.com/v1
kind: VaultSecret
metadata: {name: db, namespace: default}
spec: {path: db, refreshSeconds: 60}
