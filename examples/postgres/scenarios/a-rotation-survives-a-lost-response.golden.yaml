effects:
- after start:
    Postgres default/shop:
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
          SELECT '[{"name": "postgres", "password": "[redacted]"}]' AS users, '[]' AS databases, '2026-01-31T08:00:04.000Z' AS now \gset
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
    - again: after 296s
    - "status, changed":
        ".conditions[0].lastTransitionTime": "2026-01-31T08:00:04Z"
        ".conditions[0].message": ""
        ".conditions[0].reason": AsExpected
        ".conditions[0].status": "True"
- after wait 360s:
    Postgres default/shop:
    - replace secrets default/shop-postgres-login:
        apiVersion: v1
        data:
          password: dGhlLWZpcnN0LW9uZQ==
          pending: NDNmM2Q2NjU1MTQ3MDRmOTQ4ZTAyMTczZTQ1YTNlZjJkMjNmZWM4Mw==
        kind: Secret
        metadata:
          annotations:
            example.com/rotated-at: "2026-01-31T07:05:00Z"
            example.com/user: postgres
          creationTimestamp: "2026-01-31T08:00:00Z"
          labels:
            example.com/postgres: shop
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              "f:metadata":
                "f:annotations":
                  "f:example.com/rotated-at": {}
                  "f:example.com/user": {}
                "f:labels":
                  "f:example.com/postgres": {}
              "f:stringData":
                "f:password": {}
            manager: scenario
            operation: Apply
            time: "2026-01-31T08:00:00Z"
          name: shop-postgres-login
          namespace: default
          resourceVersion: "13"
          uid: ca5dc712-7763-48c8-91b9-23e62ed59fea
        type: Opaque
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
          SELECT '[{"name": "postgres", "password": "[redacted]"}]' AS users, '[]' AS databases, '2026-01-31T08:05:00.000Z' AS now \gset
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
    - exec psql in default/shop-postgres-0 (postgres) (OutcomeUnknown):
        check: false
        command:
        - psql
        - --username=postgres
        - --no-psqlrc
        - --quiet
        - --set=ON_ERROR_STOP=1
        - --set=VERBOSITY=terse
        container: postgres
        stdin: |
          SET log_min_messages = panic; SET track_activities = off; SET pg_stat_statements.track = 'none';
          SET standard_conforming_strings = on; SET search_path = pg_catalog; SET statement_timeout = '20s';
          SELECT '[{"name": "postgres", "password": "[redacted]"}]' AS users, '[]' AS databases, '2026-01-31T08:05:00.000Z' AS now \gset
          \set comment 'shobj_description(oid, ''pg_authid'')'
          \set proof 'encode(sha256(convert_to(concat(password, rolpassword), ''UTF8'')), ''hex'')'
          \set wanted 'json_to_recordset(' :'users' ') AS wanted(name text, password text)'
          \set dbs 'json_to_recordset(' :'databases' ') AS wanted(name text, owner text) LEFT JOIN pg_database ON datname = name'
          SELECT FROM pg_advisory_lock(5432) \gset

          BEGIN;
          SELECT $$DO 'BEGIN RAISE ''a later run has changed the users; if this lasts, check the clocks of the hosts''; END'$$
            FROM pg_authid WHERE :comment LIKE 'operator %' AND split_part(:comment, ' ', 2) > :'now' COLLATE "C" \gexec
          SELECT format('CREATE ROLE %I', name) FROM :wanted WHERE name NOT IN (SELECT rolname FROM pg_authid) \gexec
          SELECT format('ALTER ROLE %I LOGIN PASSWORD %L VALID UNTIL ''infinity''', name, password) FROM :wanted JOIN pg_authid ON rolname = name
            WHERE NOT rolcanlogin OR rolvaliduntil < 'infinity' OR split_part(:comment, ' ', 3) IS DISTINCT FROM :proof \gexec
          SELECT format('COMMENT ON ROLE %I IS ''operator %s %s''', name, :'now', :proof) FROM :wanted JOIN pg_authid ON rolname = name
            WHERE split_part(:comment, ' ', 3) IS DISTINCT FROM :proof \gexec
          SELECT format('ALTER ROLE %I NOLOGIN PASSWORD NULL; COMMENT ON ROLE %1$I IS ''operator %2$s removed''', rolname, :'now')
            FROM pg_authid WHERE rolcanlogin AND :comment LIKE 'operator %' AND rolname NOT IN (SELECT name FROM :wanted) \gexec
          COMMIT;
          SELECT CASE WHEN oid IS NULL THEN format('CREATE DATABASE %I', name) END,
              CASE WHEN datacl IS NULL THEN format('REVOKE ALL ON DATABASE %I FROM PUBLIC', name) END,
              CASE WHEN pg_get_userbyid(datdba) IS DISTINCT FROM owner THEN format('ALTER DATABASE %I OWNER TO %I', name, owner) END
            FROM :dbs \gexec
          \echo synced
    - again: after 30s
    - "status, changed":
        ".conditions[0].lastTransitionTime": "2026-01-31T08:05:00Z"
        ".conditions[0].message": "exec psql in default/shop-postgres-0 (postgres): the response was lost; the command may have run"
        ".conditions[0].reason": SyncFailed
        ".conditions[0].status": "False"
    - exec psql in default/shop-postgres-0 (postgres), as before
    - exec psql in default/shop-postgres-0 (postgres):
        check: false
        command:
        - psql
        - --username=postgres
        - --no-psqlrc
        - --quiet
        - --set=ON_ERROR_STOP=1
        - --set=VERBOSITY=terse
        container: postgres
        stdin: |
          SET log_min_messages = panic; SET track_activities = off; SET pg_stat_statements.track = 'none';
          SET standard_conforming_strings = on; SET search_path = pg_catalog; SET statement_timeout = '20s';
          SELECT '[{"name": "postgres", "password": "[redacted]"}]' AS users, '[]' AS databases, '2026-01-31T08:05:00.000Z' AS now \gset
          \set comment 'shobj_description(oid, ''pg_authid'')'
          \set proof 'encode(sha256(convert_to(concat(password, rolpassword), ''UTF8'')), ''hex'')'
          \set wanted 'json_to_recordset(' :'users' ') AS wanted(name text, password text)'
          \set dbs 'json_to_recordset(' :'databases' ') AS wanted(name text, owner text) LEFT JOIN pg_database ON datname = name'
          SELECT FROM pg_advisory_lock(5432) \gset

          BEGIN;
          SELECT $$DO 'BEGIN RAISE ''a later run has changed the users; if this lasts, check the clocks of the hosts''; END'$$
            FROM pg_authid WHERE :comment LIKE 'operator %' AND split_part(:comment, ' ', 2) > :'now' COLLATE "C" \gexec
          SELECT format('CREATE ROLE %I', name) FROM :wanted WHERE name NOT IN (SELECT rolname FROM pg_authid) \gexec
          SELECT format('ALTER ROLE %I LOGIN PASSWORD %L VALID UNTIL ''infinity''', name, password) FROM :wanted JOIN pg_authid ON rolname = name
            WHERE NOT rolcanlogin OR rolvaliduntil < 'infinity' OR split_part(:comment, ' ', 3) IS DISTINCT FROM :proof \gexec
          SELECT format('COMMENT ON ROLE %I IS ''operator %s %s''', name, :'now', :proof) FROM :wanted JOIN pg_authid ON rolname = name
            WHERE split_part(:comment, ' ', 3) IS DISTINCT FROM :proof \gexec
          SELECT format('ALTER ROLE %I NOLOGIN PASSWORD NULL; COMMENT ON ROLE %1$I IS ''operator %2$s removed''', rolname, :'now')
            FROM pg_authid WHERE rolcanlogin AND :comment LIKE 'operator %' AND rolname NOT IN (SELECT name FROM :wanted) \gexec
          COMMIT;
          SELECT CASE WHEN oid IS NULL THEN format('CREATE DATABASE %I', name) END,
              CASE WHEN datacl IS NULL THEN format('REVOKE ALL ON DATABASE %I FROM PUBLIC', name) END,
              CASE WHEN pg_get_userbyid(datdba) IS DISTINCT FROM owner THEN format('ALTER DATABASE %I OWNER TO %I', name, owner) END
            FROM :dbs \gexec
          \echo synced
    - "replace secrets default/shop-postgres-login, changed":
        .data.password: NDNmM2Q2NjU1MTQ3MDRmOTQ4ZTAyMTczZTQ1YTNlZjJkMjNmZWM4Mw==
        .data.pending: (removed)
        .metadata.annotations.example.com/rotated-at: "2026-01-31T08:05:00.000Z"
        ".metadata.managedFields[1]":
          apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            "f:data":
              "f:pending": {}
          manager: cfgr/default/postgres
          operation: Update
          time: "2026-01-31T08:05:00Z"
        .metadata.resourceVersion: "31"
    - again: after 3600s
    - "status, changed":
        ".conditions[0].message": ""
        ".conditions[0].reason": AsExpected
        ".conditions[0].status": "True"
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
          SELECT '[{"name": "postgres", "password": "[redacted]"}]' AS users, '[]' AS databases, '2026-01-31T08:05:00.000Z' AS now \gset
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
    - exec psql in default/shop-postgres-0 (postgres):
        check: false
        command:
        - psql
        - --username=postgres
        - --no-psqlrc
        - --quiet
        - --set=ON_ERROR_STOP=1
        - --set=VERBOSITY=terse
        container: postgres
        stdin: |
          SET log_min_messages = panic; SET track_activities = off; SET pg_stat_statements.track = 'none';
          SET standard_conforming_strings = on; SET search_path = pg_catalog; SET statement_timeout = '20s';
          SELECT '[{"name": "postgres", "password": "[redacted]"}]' AS users, '[]' AS databases, '2026-01-31T08:05:00.000Z' AS now \gset
          \set comment 'shobj_description(oid, ''pg_authid'')'
          \set proof 'encode(sha256(convert_to(concat(password, rolpassword), ''UTF8'')), ''hex'')'
          \set wanted 'json_to_recordset(' :'users' ') AS wanted(name text, password text)'
          \set dbs 'json_to_recordset(' :'databases' ') AS wanted(name text, owner text) LEFT JOIN pg_database ON datname = name'
          SELECT FROM pg_advisory_lock(5432) \gset

          BEGIN;
          SELECT $$DO 'BEGIN RAISE ''a later run has changed the users; if this lasts, check the clocks of the hosts''; END'$$
            FROM pg_authid WHERE :comment LIKE 'operator %' AND split_part(:comment, ' ', 2) > :'now' COLLATE "C" \gexec
          SELECT format('CREATE ROLE %I', name) FROM :wanted WHERE name NOT IN (SELECT rolname FROM pg_authid) \gexec
          SELECT format('ALTER ROLE %I LOGIN PASSWORD %L VALID UNTIL ''infinity''', name, password) FROM :wanted JOIN pg_authid ON rolname = name
            WHERE NOT rolcanlogin OR rolvaliduntil < 'infinity' OR split_part(:comment, ' ', 3) IS DISTINCT FROM :proof \gexec
          SELECT format('COMMENT ON ROLE %I IS ''operator %s %s''', name, :'now', :proof) FROM :wanted JOIN pg_authid ON rolname = name
            WHERE split_part(:comment, ' ', 3) IS DISTINCT FROM :proof \gexec
          SELECT format('ALTER ROLE %I NOLOGIN PASSWORD NULL; COMMENT ON ROLE %1$I IS ''operator %2$s removed''', rolname, :'now')
            FROM pg_authid WHERE rolcanlogin AND :comment LIKE 'operator %' AND rolname NOT IN (SELECT name FROM :wanted) \gexec
          COMMIT;
          SELECT CASE WHEN oid IS NULL THEN format('CREATE DATABASE %I', name) END,
              CASE WHEN datacl IS NULL THEN format('REVOKE ALL ON DATABASE %I FROM PUBLIC', name) END,
              CASE WHEN pg_get_userbyid(datdba) IS DISTINCT FROM owner THEN format('ALTER DATABASE %I OWNER TO %I', name, owner) END
            FROM :dbs \gexec
          \echo synced
end:
  objects:
    Secret:
    - default/shop-postgres-login
    Service:
    - default/shop-postgres
    StatefulSet:
    - default/shop-postgres
  sets:
  - Postgres default/shop is Ready
