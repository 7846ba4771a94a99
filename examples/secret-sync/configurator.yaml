apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: secret-sync}
spec:
  watch: {apiVersion: example.com/v1, kind: SyncedSecret, resyncPeriod: 5m}
  module: {file: handler.py}
  manages: [{apiVersion: v1, kind: Secret}]
  statusConditions: true
  # Put in your own addresses, and delete the providers that you do not use.
  endpoints:
    - name: vault
      url: https://vault.example.com/v1/secret/data
      vault: {serviceAccount: &team {namespace: SameAsObject, name: secrets}}
    - name: aws
      url: https://secretsmanager.eu-west-1.amazonaws.com
      sigv4: {region: eu-west-1, service: secretsmanager, webIdentity: {serviceAccount: *team}}
    - name: google
      url: https://secretmanager.googleapis.com/v1/projects
      google: {serviceAccount: *team, provider: projects/123456/locations/global/workloadIdentityPools/clusters/providers/main}
    - name: azure
      url: https://teams.vault.azure.net/secrets
      azure: {serviceAccount: *team, scope: https://vault.azure.net/.default}
  capabilities:
    http:
      - hosts: [vault.example.com, secretmanager.googleapis.com, teams.vault.azure.net]
        methods: [GET]
      - hosts: [vault.example.com, "*.eu-west-1.amazonaws.com", sts.googleapis.com, iamcredentials.googleapis.com, login.microsoftonline.com]
        methods: [POST]
