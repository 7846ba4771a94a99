apiVersion: v1
kind: Secret
metadata:
  name: shop-store
  namespace: default
  annotations: {configurator.dev/allowed-urls: "https://s3.example.com/backups"}
stringData: {AWS_ACCESS_KEY_ID: your-access-key, AWS_SECRET_ACCESS_KEY: your-secret-key}
---
apiVersion: example.com/v1
kind: Postgres
metadata: {name: shop, namespace: default}
spec:
  users: [{name: web, secretName: shop-web-login}]
  databases: [{name: orders, owner: web}]
  rotationHours: 720
  backup:
    url: https://s3.example.com/backups
    region: us-east-1
    secretName: shop-store
