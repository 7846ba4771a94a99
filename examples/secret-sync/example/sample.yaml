apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
# With this account, the team lets the operator log in as it.
apiVersion: v1
kind: ServiceAccount
metadata:
  namespace: shop
  name: secrets
  annotations:
    vault.hashicorp.com/role: shop
    eks.amazonaws.com/role-arn: arn:aws:iam::123456789012:role/shop
    iam.gke.io/gcp-service-account: shop@teams.iam.gserviceaccount.com
    azure.workload.identity/tenant-id: teams.onmicrosoft.com
    azure.workload.identity/client-id: shop
---
apiVersion: example.com/v1
kind: SyncedSecret
metadata: {namespace: shop, name: vault}
spec: {provider: vault, path: shop/db}
---
apiVersion: example.com/v1
kind: SyncedSecret
metadata: {namespace: shop, name: aws}
spec: {provider: aws, path: shop/db}
---
apiVersion: example.com/v1
kind: SyncedSecret
metadata: {namespace: shop, name: google}
spec: {provider: google, path: shop/db}
---
apiVersion: example.com/v1
kind: SyncedSecret
metadata: {namespace: shop, name: azure}
spec: {provider: azure, path: shop-db}
