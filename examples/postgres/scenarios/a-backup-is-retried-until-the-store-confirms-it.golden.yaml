effects:
- after start:
    Postgres default/shop:
    - create secrets default/shop-postgres-login:
        data:
          password: MmIyNTlmMzkzNGQzYTJkNGNhZGMyMGM4ODE4MDE5OTcyMWFhMzFhZg==
        metadata:
          annotations:
            example.com/rotated-at: "2026-01-31T08:00:00.000Z"
            example.com/user: postgres
          labels:
            example.com/postgres: shop
          name: shop-postgres-login
          namespace: default
          ownerReferences:
          - apiVersion: example.com/v1
            controller: true
            kind: Postgres
            name: shop
            uid: uid-of(Postgres default/shop)
    - create secrets default/shop-web-login:
        data:
          password: M2I2NjFkYmYxNzVjZDlmMmY3MTI4YzhhMjNkZDU4YWYxMzhjZWEwMA==
        metadata:
          annotations:
            example.com/rotated-at: "2026-01-31T08:00:00.000Z"
            example.com/user: web
          labels:
            example.com/postgres: shop
          name: shop-web-login
          namespace: default
          ownerReferences:
          - apiVersion: example.com/v1
            controller: true
            kind: Postgres
            name: shop
            uid: uid-of(Postgres default/shop)
    - set:
        entries:
          server:
            apiVersion: apps/v1
            kind: StatefulSet
            metadata:
              name: shop-postgres
            spec:
              replicas: 1
              selector:
                matchLabels:
                  example.com/postgres: shop
              serviceName: shop-postgres
              template:
                metadata:
                  labels:
                    example.com/postgres: shop
                spec:
                  automountServiceAccountToken: false
                  containers:
                  - env:
                    - name: POSTGRES_PASSWORD
                      valueFrom:
                        secretKeyRef:
                          key: password
                          name: shop-postgres-login
                    - name: POSTGRES_INITDB_ARGS
                      value: --auth-local=trust --auth-host=scram-sha-256
                    - name: PGDATA
                      value: /var/lib/postgresql/pgdata
                    image: postgres:18
                    name: postgres
                    readinessProbe:
                      exec:
                        command:
                        - pg_isready
                        - --host=127.0.0.1
                      timeoutSeconds: 5
                    securityContext:
                      allowPrivilegeEscalation: false
                      capabilities:
                        drop:
                        - ALL
                    volumeMounts:
                    - mountPath: /var/lib/postgresql
                      name: data
                  securityContext:
                    fsGroup: 999
                    runAsGroup: 999
                    runAsNonRoot: true
                    runAsUser: 999
                    seccompProfile:
                      type: RuntimeDefault
              volumeClaimTemplates:
              - metadata:
                  name: data
                spec:
                  accessModes:
                  - ReadWriteOnce
                  resources:
                    requests:
                      storage: 1Gi
          service:
            apiVersion: v1
            kind: Service
            metadata:
              name: shop-postgres
            spec:
              clusterIP: None
              ports:
              - name: postgres
                port: 5432
              selector:
                example.com/postgres: shop
    - status:
        conditions:
        - lastTransitionTime: "2026-01-31T08:00:00Z"
          message: the server accepts no connections
          observedGeneration: 1
          reason: ServerNotReady
          status: "False"
          type: configurator.dev/Ready
- after status StatefulSet default/shop-postgres:
    Postgres default/shop:
    - exec psql in default/shop-postgres-0 (postgres):
        check: false
        command:
        - psql
        - --tuples-only
        - --no-align
        - --username=postgres
        - --no-psqlrc
        - --quiet
        - --set=ON_ERROR_STOP=1
        - --set=VERBOSITY=terse
        container: postgres
        stdin: |
          SET log_min_messages = panic; SET track_activities = off; SET pg_stat_statements.track = 'none';
          SET standard_conforming_strings = on; SET search_path = pg_catalog; SET statement_timeout = '20s';
          SELECT '[{"name": "postgres", "password": "[redacted]"}, {"name": "web", "password": "[redacted]"}]' AS users, '[{"name": "orders", "owner": "web"}]' AS databases, '2026-01-31T08:00:04.000Z' AS now \gset
          \set comment 'shobj_description(oid, ''pg_authid'')'
          \set proof 'encode(sha256(convert_to(concat(password, rolpassword), ''UTF8'')), ''hex'')'
          \set wanted 'json_to_recordset(' :'users' ') AS wanted(name text, password text)'
          \set dbs 'json_to_recordset(' :'databases' ') AS wanted(name text, owner text) LEFT JOIN pg_database ON datname = name'
          SELECT FROM pg_advisory_lock(5432) \gset

          BEGIN READ ONLY;
          SELECT 'synced' WHERE NOT EXISTS (
            SELECT FROM :wanted LEFT JOIN pg_authid ON rolname = name
              WHERE oid IS NULL OR NOT rolcanlogin OR rolvaliduntil < 'infinity' OR split_part(:comment, ' ', 3) IS DISTINCT FROM :proof
            UNION ALL SELECT FROM pg_authid WHERE rolcanlogin AND :comment LIKE 'operator %' AND rolname NOT IN (SELECT name FROM :wanted)
            UNION ALL SELECT FROM :dbs WHERE datacl IS NULL OR pg_get_userbyid(datdba) IS DISTINCT FROM owner
          );
        writes: false
    - exec pg_dumpall in default/shop-postgres-0 (postgres):
        binary: true
        check: false
        command:
        - pg_dumpall
        - --username=postgres
        - --no-role-passwords
        - --lock-wait-timeout=20s
        container: postgres
        limitBytes: 8388608
    - "cannot PUT endpoint://store/default/shop/20260131T080004Z.sql": ResourceMutation
    - again: after 300s
    - "status, changed":
        ".conditions[0].message": the store answered PUT with 500; check `spec.backup` and its Secret
        ".conditions[0].reason": BackupFailed
- after wait 360s:
    Postgres default/shop:
    - exec psql in default/shop-postgres-0 (postgres):
        check: false
        command:
        - psql
        - --tuples-only
        - --no-align
        - --username=postgres
        - --no-psqlrc
        - --quiet
        - --set=ON_ERROR_STOP=1
        - --set=VERBOSITY=terse
        container: postgres
        stdin: |
          SET log_min_messages = panic; SET track_activities = off; SET pg_stat_statements.track = 'none';
          SET standard_conforming_strings = on; SET search_path = pg_catalog; SET statement_timeout = '20s';
          SELECT '[{"name": "postgres", "password": "[redacted]"}, {"name": "web", "password": "[redacted]"}]' AS users, '[{"name": "orders", "owner": "web"}]' AS databases, '2026-01-31T08:05:04.000Z' AS now \gset
          \set comment 'shobj_description(oid, ''pg_authid'')'
          \set proof 'encode(sha256(convert_to(concat(password, rolpassword), ''UTF8'')), ''hex'')'
          \set wanted 'json_to_recordset(' :'users' ') AS wanted(name text, password text)'
          \set dbs 'json_to_recordset(' :'databases' ') AS wanted(name text, owner text) LEFT JOIN pg_database ON datname = name'
          SELECT FROM pg_advisory_lock(5432) \gset

          BEGIN READ ONLY;
          SELECT 'synced' WHERE NOT EXISTS (
            SELECT FROM :wanted LEFT JOIN pg_authid ON rolname = name
              WHERE oid IS NULL OR NOT rolcanlogin OR rolvaliduntil < 'infinity' OR split_part(:comment, ' ', 3) IS DISTINCT FROM :proof
            UNION ALL SELECT FROM pg_authid WHERE rolcanlogin AND :comment LIKE 'operator %' AND rolname NOT IN (SELECT name FROM :wanted)
            UNION ALL SELECT FROM :dbs WHERE datacl IS NULL OR pg_get_userbyid(datdba) IS DISTINCT FROM owner
          );
        writes: false
    - exec pg_dumpall in default/shop-postgres-0 (postgres), as before
    - "PUT endpoint://store/default/shop/20260131T080504Z.sql":
        body: |+
          -- PostgreSQL database cluster dump complete
          --

        headers:
          content-md5: FT2xxZNn4jI02sARuivtlQ==
          content-type: application/octet-stream
    - HEAD endpoint://store/default/shop/20260131T080504Z.sql
    - again: after 86400s
    - "status, changed":
        ".conditions[0].lastTransitionTime": "2026-01-31T08:05:04Z"
        ".conditions[0].message": ""
        ".conditions[0].reason": AsExpected
        ".conditions[0].status": "True"
        .lastBackup:
          bytes: 49
          key: default/shop/20260131T080504Z.sql
          md5: 153db1c59367e23234dac011ba2bed95
          time: "2026-01-31T08:05:04.000Z"
          url: https://s3.example.com/backups
end:
  objects:
    Secret:
    - default/shop-postgres-login
    - default/shop-web-login
    Service:
    - default/shop-postgres
    StatefulSet:
    - default/shop-postgres
  sets:
  - Postgres default/shop is Ready
