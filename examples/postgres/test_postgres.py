import hashlib
import json
import unittest
from base64 import b64decode, b64encode
from unittest.mock import patch

from configurator_sdk.testing import FakeCluster, FakeExec
from postgres import LABEL, MAX_DUMP_MIB, ROTATED_AT, USER, reconcile

NOW, LONG_AGO = "2026-01-01T00:00:00.000Z", "2020-01-01T00:00:00Z"
DUMP = "-- PostgreSQL database cluster dump complete\n--\n\n"
STORED = {"content-length": str(len(DUMP)), "etag": f'"{hashlib.md5(DUMP.encode()).hexdigest()}"'}
STORE = {"url": "https://s3.example.com/backups", "intervalHours": 24}
QUERY_COMMAND = ["psql", "--tuples-only"]
URL = "endpoint://store/default/shop/20260101T000000Z.sql"


def secret(rotated_at=NOW, owner="shop", **data):
    metadata = {"namespace": "default", "name": "shop-postgres-login", "resourceVersion": "7"}
    metadata |= {"labels": {LABEL: owner}, "annotations": {USER: "postgres", ROTATED_AT: rotated_at}}
    data = {"password": "old", **data}
    return {"kind": "Secret", "metadata": metadata, "data": {key: b64encode(text.encode()).decode() for key, text in data.items()}}


class Run:
    """Calls the handler for a server that is ready."""

    def __init__(self, *secrets, execs=(), put=200, stored=STORED, status=None, queried="", **spec):
        db = {"apiVersion": "example.com/v1", "kind": "Postgres", "metadata": {"namespace": "default", "name": "shop", "uid": "1"}}
        db |= {"spec": {"version": "18", "storage": "1Gi", "rotationHours": 1, "users": [], "databases": [], **spec}, "status": status}
        cluster = FakeCluster(
            secrets,
            members={"server": {"status": {"readyReplicas": 1}}},
            execs=[FakeExec(QUERY_COMMAND, stdout=queried), *execs, FakeExec(["psql"], stdout="synced\n"), FakeExec(["pg_dumpall"], stdout=DUMP)],
            responses={f"PUT {URL}": (put, None), f"HEAD {URL}": (200, None, stored.items())},
        )
        self.status = json.loads(reconcile(db, cluster).to_wire().statuses[0].status)
        self.reason = self.status["conditions"][0]["reason"]
        self.steps = [one.request_name.split()[0] for one in cluster.sent]
        self.commands = cluster.commands
        self.written = [json.loads(one.operation.value.resource_body) for one in cluster.sent if one.request_name.endswith("-login")]
        self.data = [{key: b64decode(text).decode() for key, text in one["data"].items()} for one in self.written]


class TestPasswords(unittest.TestCase):
    def test_a_new_password_is_stored_before_the_server_gets_it(self):
        run = Run(secret(LONG_AGO))
        self.assertEqual(run.steps, ["stage", "query", "script", "promote"])
        new = run.data[0]["pending"]
        self.assertEqual([(one["password"], one.get("pending")) for one in run.data], [("old", new), (new, None)])
        self.assertEqual(run.written[0]["metadata"]["resourceVersion"], "7")
        self.assertIn(new.encode(), run.commands[1].stdin)

    def test_a_server_that_agrees_gets_no_script(self):
        self.assertEqual(Run(secret(), queried="synced\n").steps, ["query"])

    def test_an_interrupted_rotation_keeps_its_password(self):
        run = Run(secret(LONG_AGO, pending="staged"))
        self.assertEqual((run.steps, run.data[0]["password"]), (["query", "script", "promote"], "staged"))

    def test_a_binary_password_names_its_secret(self):
        run = Run(secret() | {"data": {"password": "/w=="}})
        self.assertEqual((run.steps, run.reason), ([], "SyncFailed"))
        self.assertIn("shop-postgres-login", run.status["conditions"][0]["message"])

    def test_an_unconfirmed_password_is_not_promoted(self):
        for psql in [FakeExec(["psql"], exit_code=3), FakeExec(["psql"], lost=True), FakeExec(["psql"], stdout="")]:
            run = Run(secret(LONG_AGO), execs=[psql])
            self.assertEqual((run.steps, run.reason), (["stage", "query", "script"], "SyncFailed"))

    def test_repeated_random_numbers_give_different_passwords(self):
        with patch("secrets.token_hex", return_value="same"):
            data = Run(users=[{"name": "web", "secretName": "web-login"}]).data + Run(secret("")).data[1:]
        self.assertEqual(len({one["password"] for one in data}), 3)

    def test_a_foreign_or_shared_secret_is_refused(self):
        for run in [Run(secret(owner="blog")), Run(secret(), users=[{"name": "web", "secretName": "shop-postgres-login"}])]:
            self.assertEqual((run.steps, run.reason), ([], "SyncFailed"))


class TestBackups(unittest.TestCase):
    def test_a_confirmed_backup_is_repeated_only_for_another_store(self):
        first = Run(secret(), backup=STORE)
        self.assertEqual((first.steps, first.reason), (["query", "script", "pg_dumpall", "PUT", "HEAD"], "AsExpected"))
        idle = Run(secret(), backup=STORE, status=first.status)
        self.assertEqual((idle.steps, idle.status), (["query", "script"], first.status))
        self.assertEqual(Run(secret(), backup=STORE | {"url": "https://s3.example.com/new"}, status=first.status).steps, first.steps)

    def test_a_cut_dump_is_not_uploaded(self):
        cut_at_a_false_end = DUMP.rjust(MAX_DUMP_MIB << 20) + DUMP
        for dump in [{"stdout": DUMP[:-9]}, {"stdout": cut_at_a_false_end}, {"stdout": DUMP, "exit_code": 1}, {"lost": True}]:
            run = Run(secret(), backup=STORE, execs=[FakeExec(["pg_dumpall"], **dump)])
            self.assertEqual((run.steps, run.reason), (["query", "script", "pg_dumpall"], "BackupFailed"))

    def test_an_unconfirmed_upload_is_not_reported_and_stops_no_rotation(self):
        for store in [{"put": 403}, {"stored": STORED | {"etag": '"0"'}}, {"stored": STORED | {"content-length": "1"}}]:
            run = Run(secret(LONG_AGO), backup=STORE, **store)
            self.assertEqual((run.reason, run.status.get("lastBackup")), ("BackupFailed", None))
            self.assertIn("promote", run.steps)
