"""Runs a PostgreSQL server with its users and databases, rotates their passwords, and backs it up."""

import hashlib
import json
import secrets
from base64 import b64decode, b64encode
from datetime import datetime, timedelta
from typing import Any

from configurator_sdk import OnError, Output, conditions, http, owners, pods, wire
from configurator_sdk.cluster import Cluster, Object, desired, reconciler
from configurator_sdk.kubernetes import SECRET
from configurator_sdk.results import HttpResponse, Result

LABEL = "example.com/postgres"
USER = "example.com/user"
ROTATED_AT = "example.com/rotated-at"
# A dump passes through the handler's memory. If you raise this, also raise the Configurator's `limits`.
MAX_DUMP_MIB = 8


class Problem(Exception):
    """A failure that the status reports, and that lets the other work continue."""


@reconciler
def reconcile(db: Object, cluster: Cluster) -> Output:
    server = cluster.member("server")
    is_running = bool(server and server.status.get("readyReplicas"))
    problems = {} if is_running else {"ServerNotReady": "the server accepts no connections"}
    status, delays = {}, []

    try:
        logins = ensure_logins(db, cluster)
        if is_running:
            delays.append(sync_and_rotate(db, cluster, logins))
    except Problem as problem:
        problems["SyncFailed"] = str(problem)
        delays.append(timedelta(seconds=30))

    if "lastBackup" in db.status:
        status["lastBackup"] = db.status["lastBackup"]
    if is_running and "backup" in db.spec:
        try:
            if not until_backup(db, cluster, status):
                status["lastBackup"] = back_up(db, cluster)
            delays.append(until_backup(db, cluster, status))
        except Problem as problem:
            problems["BackupFailed"] = str(problem)
            delays.append(timedelta(minutes=5))

    reason, message = next(iter(problems), "AsExpected"), "; ".join(problems.values())
    status["conditions"] = [conditions.for_object(db, cluster.input.context.now, "configurator.dev/Ready", not problems, reason, message)]
    output = desired(service=service(db), server=stateful_set(db)).status(status)
    return output.again(min(delays)) if delays else output


# Users, databases and passwords


def ensure_logins(db: Object, cluster: Cluster) -> list[Object]:
    """Returns the Secret of each user, and generates the missing passwords."""
    users = [{"name": "postgres", "secretName": f"{db.name}-postgres-login"}, *db.spec["users"]]
    if len({user["secretName"] for user in users}) < len(users):
        raise Problem("two users have the same Secret; give each its own `secretName`")
    # A stale Secret would bring back an old password, so these reads go to the server.
    results = cluster.read_all(SECRET.get(db.namespace, user["secretName"], cached=False) for user in users)
    logins = []
    for user, result in zip(users, results, strict=True):
        metadata = {"namespace": db.namespace, "name": user["secretName"], "labels": {LABEL: db.name}, "ownerReferences": [owners.reference(db)]}
        login = Object(result.found or {"metadata": metadata})
        if login.labels.get(LABEL) != db.name:
            raise Problem(f"the Secret {login.name} does not belong to this server; delete it, or choose another name")
        if login.annotations.get(USER) != user["name"] or not value(login, "password"):
            login.metadata["annotations"] = login.annotations | {USER: user["name"]}
            login = save(cluster, "generate", login, password=new_password(login), pending="")
        logins.append(login)
    return logins


def sync_and_rotate(db: Object, cluster: Cluster, logins: list[Object]) -> timedelta:
    """Makes the server agree with the Secrets, and returns the time until the next rotation.

    A new password is first the key `pending`, then the server's password, and then the key `password`. Wherever a run ends, the Secret
    holds a password that works, and the next run continues from there.
    """

    def until_rotation(login: Object) -> timedelta:
        return remaining(cluster, login.annotations.get(ROTATED_AT, ""), db.spec["rotationHours"])

    def stage(login: Object) -> Object:
        is_due = not until_rotation(login) and not value(login, "pending")
        return save(cluster, "stage", login, pending=new_password(login)) if is_due else login

    def promote(login: Object) -> Object:
        pending = value(login, "pending")
        return save(cluster, "promote", login, password=pending, pending="") if pending else login

    logins = [stage(login) for login in logins]
    users = [{"name": login.annotations[USER], "password": value(login, "pending") or value(login, "password")} for login in logins]
    variables = f"SELECT {literal(users)} AS users, {literal(db.spec['databases'])} AS databases, '{cluster.input.context.now}' AS now \\gset"
    options = ["--username=postgres", "--no-psqlrc", "--quiet", "--set=ON_ERROR_STOP=1", "--set=VERBOSITY=terse"]
    start = SETTINGS + variables + TERMS
    # The query is a read, so a rehearsal can send it. Only the script writes.
    is_synced = run("query", db, cluster, ["psql", "--tuples-only", "--no-align", *options], stdin=start + QUERY, writes=False).stdout == "synced\n"
    # A script whose input or connection was cut can end with the exit code 0.
    if not is_synced and not run("script", db, cluster, ["psql", *options], stdin=start + SYNC).stdout.endswith("synced\n"):
        raise Problem("psql did not reach the end of its script")
    logins = [promote(login) for login in logins]
    return min(map(until_rotation, logins))


# These keep passwords out of the server's log and statistics, even if a statement fails.
SETTINGS = """\
SET log_min_messages = panic; SET track_activities = off; SET pg_stat_statements.track = 'none';
SET standard_conforming_strings = on; SET search_path = pg_catalog; SET statement_timeout = '20s';
"""

# The comment of a user is `operator TIME PROOF`.
# - The proof is a hash of the password and of its stored form. It shows whether either has changed.
# - The time stops the late script of a host that has died, which would bring back an old password.
TERMS = r"""
\set comment 'shobj_description(oid, ''pg_authid'')'
\set proof 'encode(sha256(convert_to(concat(password, rolpassword), ''UTF8'')), ''hex'')'
\set wanted 'json_to_recordset(' :'users' ') AS wanted(name text, password text)'
\set dbs 'json_to_recordset(' :'databases' ') AS wanted(name text, owner text) LEFT JOIN pg_database ON datname = name'
SELECT FROM pg_advisory_lock(5432) \gset
"""

# Prints `synced` if the script below would have nothing to do.
QUERY = r"""
BEGIN READ ONLY;
SELECT 'synced' WHERE NOT EXISTS (
  SELECT FROM :wanted LEFT JOIN pg_authid ON rolname = name
    WHERE oid IS NULL OR NOT rolcanlogin OR rolvaliduntil < 'infinity' OR split_part(:comment, ' ', 3) IS DISTINCT FROM :proof
  UNION ALL SELECT FROM pg_authid WHERE rolcanlogin AND :comment LIKE 'operator %' AND rolname NOT IN (SELECT name FROM :wanted)
  UNION ALL SELECT FROM :dbs WHERE datacl IS NULL OR pg_get_userbyid(datdba) IS DISTINCT FROM owner
);
"""

# Each query yields the statements that are needed, and `\gexec` runs them.
SYNC = r"""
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
"""


def literal(data: Any) -> str:
    """Returns JSON as an SQL string. Names reach the server only in this form, and its `format` quotes them."""
    return "'" + json.dumps(data).replace("'", "''") + "'"


def new_password(login: Object) -> str:
    # The retry of a run draws the same numbers again, perhaps for another user. The name and the version keep the passwords apart.
    return hashlib.sha256(f"{secrets.token_hex()} {login.name} {login.metadata.get('resourceVersion')}".encode()).hexdigest()[:40]


def value(login: Object, key: str) -> str:
    try:
        return b64decode(login.get("data", {}).get(key, "")).decode()
    except UnicodeDecodeError:
        raise Problem(f"the key {key} of the Secret {login.name} is not UTF-8; correct or remove it") from None


def save(cluster: Cluster, step: str, login: Object, **values: str) -> Object:
    """Sets keys of a Secret, and removes those with an empty value. If the Secret has changed since it was read, the run restarts."""
    data = {key: text for key, text in login.get("data", {}).items() if key not in values}
    data |= {key: b64encode(text.encode()).decode() for key, text in values.items() if text}
    annotations = login.annotations | ({ROTATED_AT: cluster.input.context.now} if "password" in values else {})
    body = login | {"metadata": login.metadata | {"annotations": annotations}, "data": data}
    write = SECRET.replace if "resourceVersion" in login.metadata else SECRET.create
    return Object(cluster.send(f"{step} {login.name}", write(login.namespace, login.name, body)).object)


# Backups


def until_backup(db: Object, cluster: Cluster, status: dict[str, Any]) -> timedelta:
    """Returns the time until the next backup. A backup in another store does not count."""
    last, store = status.get("lastBackup", {}), db.spec["backup"]
    return remaining(cluster, last["time"] if last.get("url") == store["url"] else "", store["intervalHours"])


def back_up(db: Object, cluster: Cluster) -> dict[str, Any]:
    """Uploads a dump, and returns its description once the store has confirmed its size and checksum."""
    command = ["pg_dumpall", "--username=postgres", "--no-role-passwords", "--lock-wait-timeout=20s"]
    output = run("pg_dumpall", db, cluster, command, binary=True, limit_bytes=MAX_DUMP_MIB << 20)
    dump = output.stdout_bytes
    if output.truncated:
        raise Problem(f"the dump exceeds {MAX_DUMP_MIB} MiB; remove `spec.backup`, and back up this server with another tool")
    if not dump.endswith(b"-- PostgreSQL database cluster dump complete\n--\n\n"):
        raise Problem("the dump is incomplete")

    now, md5 = cluster.input.context.now, hashlib.md5(dump, usedforsecurity=False)
    key = f"{db.namespace}/{db.name}/{datetime.fromisoformat(now):%Y%m%dT%H%M%SZ}.sql"

    def call(method: str, **options: Any) -> HttpResponse:
        # Under the name of an unanswered request, the host would send that request's body again.
        result = cluster.send(f"{method} {md5.hexdigest()}", http.send(method, f"endpoint://store/{key}", **options), on_error=OnError.CATCH_ERROR)
        if result.error and not result.error.status:
            raise Problem(result.error.message)
        response = result.response
        if response.status != 200:
            raise Problem(f"the store answered {method} with {response.status}; check `spec.backup` and its Secret")
        return response

    call("PUT", body=dump, headers={"content-md5": b64encode(md5.digest()).decode(), "content-type": "application/octet-stream"})
    stored = call("HEAD")
    if (stored.header("content-length"), stored.header("etag")) != (str(len(dump)), f'"{md5.hexdigest()}"'):
        raise Problem(f"the store reports another size or checksum for {key}")
    return {"time": now, "url": db.spec["backup"]["url"], "key": key, "bytes": len(dump), "md5": md5.hexdigest()}


# Requests and times


def run(name: str, db: Object, cluster: Cluster, command: list[str], **options: Any) -> pods.ExecOutput:
    """Runs a command in the server's container."""
    operation = pods.exec(db.namespace, f"{db.name}-postgres-0", command, container="postgres", check=False, **options)
    output = pods.ExecOutput.of(attempt(cluster, name, operation))
    if output.exit_code:
        raise Problem(f"{command[0]} exited with {output.exit_code}: {' '.join(output.stderr.splitlines()[-3:])}")
    return output


def attempt(cluster: Cluster, name: str, operation: wire.Operation) -> Result:
    """Sends a request whose failure does not end the run."""
    result = cluster.send(name, operation, on_error=OnError.CATCH_ERROR)
    if result.error:
        raise Problem(result.error.message)
    return result


def remaining(cluster: Cluster, start: str, hours: int) -> timedelta:
    """Returns the rest of an interval. It is zero if the interval has ended, or has no valid start."""
    try:
        elapsed = datetime.fromisoformat(cluster.input.context.now) - datetime.fromisoformat(start)
    except (TypeError, ValueError):
        return timedelta()
    return max(timedelta(hours=hours) - elapsed, timedelta())


# The desired set


def service(db: Object) -> dict[str, Any]:
    spec = {"clusterIP": "None", "selector": {LABEL: db.name}, "ports": [{"name": "postgres", "port": 5432}]}
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": f"{db.name}-postgres"}, "spec": spec}


def stateful_set(db: Object) -> dict[str, Any]:
    name, labels = f"{db.name}-postgres", {LABEL: db.name}
    container = {
        "name": "postgres",
        "image": f"postgres:{db.spec['version']}",
        "env": [
            {"name": "POSTGRES_PASSWORD", "valueFrom": {"secretKeyRef": {"name": f"{name}-login", "key": "password"}}},
            {"name": "POSTGRES_INITDB_ARGS", "value": "--auth-local=trust --auth-host=scram-sha-256"},
            {"name": "PGDATA", "value": "/var/lib/postgresql/pgdata"},
        ],
        # While the image initializes the data, a temporary server listens only on the socket.
        "readinessProbe": {"exec": {"command": ["pg_isready", "--host=127.0.0.1"]}, "timeoutSeconds": 5},
        "volumeMounts": [{"name": "data", "mountPath": "/var/lib/postgresql"}],
        "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
    }
    user = {"runAsNonRoot": True, "runAsUser": 999, "runAsGroup": 999, "fsGroup": 999, "seccompProfile": {"type": "RuntimeDefault"}}
    pod = {"containers": [container], "securityContext": user, "automountServiceAccountToken": False}
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": db.spec["storage"]}}}
    spec = {
        "replicas": 1,
        "serviceName": name,
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": pod},
        "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim}],
    }
    return {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name}, "spec": spec}
