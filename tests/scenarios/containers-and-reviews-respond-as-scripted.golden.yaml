effects:
- after start:
    ConfigMap default/db:
    - exec pg_isready in default/db-0 (ResourceMutation):
        command:
        - pg_isready
        - -q
    - cannot exec psql in default/db-0: NotSent
    - cannot exec pg_dump in default/db-0: NotSent
    - exec pg_isready in default/db-0:
        command:
        - pg_isready
        - -q
    - exec psql in default/db-0 (OutcomeUnknown):
        command:
        - psql
        stdin: ALTER ROLE app PASSWORD '[redacted]'
    - exec psql in default/db-0 (OutcomeUnknown):
        body:
          command:
          - psql
          stdin: VACUUM
        timeout: 1s
    - exec pg_dump in default/db-0:
        binary: true
        command:
        - pg_dump
        limitBytes: 3
    - put basic results: "[{\"body\":null,\"error\":null,\"name\":\"ready\",\"objects\":[\"{\\\"exitCode\\\":0,\\\"stderr\\\":\\\"\\\",\\\"stdout\\\":\\\"accepting connections\\\",\\\"truncated\\\":false}\"],\"status\":null},{\"body\":null,\"error\":\"OutcomeUnknown\",\"name\":\"rotate\",\"objects\":[],\"status\":null},{\"body\":null,\"error\":\"OutcomeUnknown\",\"name\":\"slow\",\"objects\":[],\"status\":null},{\"body\":null,\"error\":null,\"name\":\"dump\",\"objects\":[\"{\\\"exitCode\\\":0,\\\"stderr\\\":\\\"\\\",\\\"stdoutBase64\\\":\\\"////\\\",\\\"truncated\\\":true}\"],\"status\":null},{\"body\":null,\"error\":null,\"name\":\"log\",\"objects\":[\"{\\\"log\\\":\\\"ready\\\",\\\"truncated\\\":false}\"],\"status\":null},{\"body\":null,\"error\":null,\"name\":\"review\",\"objects\":[\"{\\\"apiVersion\\\":\\\"authorization.k8s.io/v1\\\",\\\"kind\\\":\\\"LocalSubjectAccessReview\\\",\\\"spec\\\":{\\\"user\\\":\\\"ann\\\"},\\\"status\\\":{\\\"allowed\\\":true}}\"],\"status\":null},{\"body\":null,\"error\":null,\"name\":\"version\",\"objects\":[\"{\\\"buildDate\\\":\\\"1970-01-01T00:00:00Z\\\",\\\"compiler\\\":\\\"rustc\\\",\\\"gitCommit\\\":\\\"\\\",\\\"gitTreeState\\\":\\\"clean\\\",\\\"gitVersion\\\":\\\"v1.31.2\\\",\\\"goVersion\\\":\\\"\\\",\\\"major\\\":\\\"1\\\",\\\"minor\\\":\\\"31\\\",\\\"platform\\\":\\\"linux/amd64\\\"}\"],\"status\":null}]"
end:
  config:
    namespaces/default/uid-of(Namespace default)/basic/results: "[{\"body\":null,\"error\":null,\"name\":\"ready\",\"objects\":[\"{\\\"exitCode\\\":0,\\\"stderr\\\":\\\"\\\",\\\"stdout\\\":\\\"accepting connections\\\",\\\"truncated\\\":false}\"],\"status\":null},{\"body\":null,\"error\":\"OutcomeUnknown\",\"name\":\"rotate\",\"objects\":[],\"status\":null},{\"body\":null,\"error\":\"OutcomeUnknown\",\"name\":\"slow\",\"objects\":[],\"status\":null},{\"body\":null,\"error\":null,\"name\":\"dump\",\"objects\":[\"{\\\"exitCode\\\":0,\\\"stderr\\\":\\\"\\\",\\\"stdoutBase64\\\":\\\"////\\\",\\\"truncated\\\":true}\"],\"status\":null},{\"body\":null,\"error\":null,\"name\":\"log\",\"objects\":[\"{\\\"log\\\":\\\"ready\\\",\\\"truncated\\\":false}\"],\"status\":null},{\"body\":null,\"error\":null,\"name\":\"review\",\"objects\":[\"{\\\"apiVersion\\\":\\\"authorization.k8s.io/v1\\\",\\\"kind\\\":\\\"LocalSubjectAccessReview\\\",\\\"spec\\\":{\\\"user\\\":\\\"ann\\\"},\\\"status\\\":{\\\"allowed\\\":true}}\"],\"status\":null},{\"body\":null,\"error\":null,\"name\":\"version\",\"objects\":[\"{\\\"buildDate\\\":\\\"1970-01-01T00:00:00Z\\\",\\\"compiler\\\":\\\"rustc\\\",\\\"gitCommit\\\":\\\"\\\",\\\"gitTreeState\\\":\\\"clean\\\",\\\"gitVersion\\\":\\\"v1.31.2\\\",\\\"goVersion\\\":\\\"\\\",\\\"major\\\":\\\"1\\\",\\\"minor\\\":\\\"31\\\",\\\"platform\\\":\\\"linux/amd64\\\"}\"],\"status\":null}]"
  events:
  - AttemptFailed
