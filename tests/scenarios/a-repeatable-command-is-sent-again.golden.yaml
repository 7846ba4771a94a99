effects:
- after start:
    ConfigMap default/db:
    - exec pg_isready in default/db-0 (ResourceMutation):
        command:
        - pg_isready
        repeatable: true
    - exec pg_isready in default/db-0:
        command:
        - pg_isready
        repeatable: true
end:
  events:
  - AttemptFailed
