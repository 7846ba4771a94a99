#!/bin/sh
# Starts PostgreSQL with the variables that the official image reads.
set -eu
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  printf '%s\n' "$POSTGRES_PASSWORD" > /tmp/password
  # shellcheck disable=SC2086 # The variable holds several arguments.
  initdb --username=postgres --encoding=UTF8 --pwfile=/tmp/password ${POSTGRES_INITDB_ARGS:-}
  echo 'host all all all scram-sha-256' >> "$PGDATA/pg_hba.conf"
fi
exec postgres -c 'listen_addresses=*'
