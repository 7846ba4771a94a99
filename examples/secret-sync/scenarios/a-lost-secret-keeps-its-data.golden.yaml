effects:
- after start:
    SyncedSecret default/db:
    - GET endpoint://azure/db?api-version=7.4
    - set:
        entries:
          secret:
            apiVersion: v1
            data:
              value: b2YtYXp1cmU=
            kind: Secret
            metadata:
              name: db
- after wait 360s:
    SyncedSecret default/db:
    - GET endpoint://azure/db?api-version=7.4
    - error: >-
        the provider responded with 404; check that db exists, and that this namespace
        may read it
    - GET endpoint://azure/db?api-version=7.4
    - GET endpoint://azure/db?api-version=7.4
    - GET endpoint://azure/db?api-version=7.4
    - GET endpoint://azure/db?api-version=7.4
    - GET endpoint://azure/db?api-version=7.4
    - GET endpoint://azure/db?api-version=7.4
    - GET endpoint://azure/db?api-version=7.4
    - GET endpoint://azure/db?api-version=7.4
    - GET endpoint://azure/db?api-version=7.4
    - failed permanently: "RetryExceedLimit: still failing after 10 attempts: the provider responded with 404; check that db exists, and that this namespace may read it"
end:
  events:
  - AttemptFailed
  - RetryExceedLimitError
  objects:
    Secret:
    - default/db
  sets:
  - SyncedSecret default/db is Ready
