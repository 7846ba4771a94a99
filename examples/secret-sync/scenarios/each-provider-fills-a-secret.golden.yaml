effects:
- after start:
    SyncedSecret shop/aws:
    - "POST endpoint://aws/":
        body: "{\"SecretId\": \"shop/db\"}"
        headers:
          configurator-repeatable: read
          content-type: application/x-amz-json-1.1
          x-amz-target: secretsmanager.GetSecretValue
    - set:
        entries:
          secret:
            apiVersion: v1
            data:
              value: b2YtYW1hem9u
            kind: Secret
            metadata:
              name: aws
    SyncedSecret shop/azure:
    - GET endpoint://azure/shop-db?api-version=7.4
    - set:
        entries:
          secret:
            apiVersion: v1
            data:
              value: b2YtYXp1cmU=
            kind: Secret
            metadata:
              name: azure
    SyncedSecret shop/google:
    - GET endpoint://google/shop/secrets/db/versions/latest:access
    - set:
        entries:
          secret:
            apiVersion: v1
            data:
              value: b2YtZ29vZ2xl
            kind: Secret
            metadata:
              name: google
    SyncedSecret shop/vault:
    - GET endpoint://vault/shop/db
    - set:
        entries:
          secret:
            apiVersion: v1
            data:
              password: Zmlyc3Qtb2YtdmF1bHQ=
              port: NTQzMg==
            kind: Secret
            metadata:
              name: vault
- after wait 360s:
    SyncedSecret shop/aws:
    - POST endpoint://aws/, as before
    SyncedSecret shop/azure:
    - GET endpoint://azure/shop-db?api-version=7.4
    - GET endpoint://azure/shop-db?api-version=7.4
    SyncedSecret shop/google:
    - GET endpoint://google/shop/secrets/db/versions/latest:access
    SyncedSecret shop/vault:
    - GET endpoint://vault/shop/db
    - "set, changed":
        .entries.secret.data.password: c2Vjb25kLW9mLXZhdWx0
        .entries.secret.data.port: (removed)
end:
  objects:
    Secret:
    - shop/aws
    - shop/azure
    - shop/google
    - shop/vault
  sets:
  - SyncedSecret shop/aws is Ready
  - SyncedSecret shop/azure is Ready
  - SyncedSecret shop/google is Ready
  - SyncedSecret shop/vault is Ready
