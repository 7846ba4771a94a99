import json
import unittest

from configurator_sdk.testing import FakeCluster
from vault_sync import sync

METADATA = {"namespace": "shop", "name": "db", "uid": "1"}
SOURCE = {"apiVersion": "example.com/v1", "kind": "VaultSecret", "metadata": METADATA, "spec": {"path": "db", "refreshSeconds": 60}}
VAULT = {"apps/db": {"user": "ada", "tls": True}}


def run(cluster):
    output = sync(SOURCE, cluster).to_wire()
    written = [json.loads(one.operation.value.resource_body)["data"] for one in output.requests.resource_requests]
    return json.loads(output.statuses[0].status)["conditions"][0]["reason"], written


class TestSync(unittest.TestCase):
    def test_text_is_copied_and_other_values_become_json(self):
        self.assertEqual(run(FakeCluster(secrets=VAULT)), ("Synced", [{"user": "YWRh", "tls": "dHJ1ZQ=="}]))

    def test_nothing_is_written_without_a_value_or_over_another_secret(self):
        self.assertEqual(run(FakeCluster()), ("NotInVault", []))
        self.assertEqual(run(FakeCluster([{"kind": "Secret", "metadata": METADATA}], secrets=VAULT)), ("NameTaken", []))
