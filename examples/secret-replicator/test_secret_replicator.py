import unittest

from configurator_sdk.testing import FakeCluster
from secret_replicator import SOURCE, TARGETS, replicate


def namespace(name, team, phase="Active"):
    return {"kind": "Namespace", "metadata": {"name": name, "labels": {"team": team}}, "status": {"phase": phase}}


def secret(namespace, **metadata):
    return {"kind": "Secret", "metadata": {"namespace": namespace, "name": "login", "uid": "1", **metadata}, "type": "Opaque"}


def writes(**metadata):
    namespaces = [namespace(name, "a") for name in ("shared", "new", "own")] + [namespace("left", "b"), namespace("gone", "a", "Terminating")]
    cluster = FakeCluster([*namespaces, secret("own"), secret("left", labels={SOURCE: "shared"})])
    requests = replicate(secret("shared", **metadata), cluster).to_wire().requests.resource_requests
    return {one.operation.value.namespace: one.operation.value.verb.name for one in requests}


class TestReplicate(unittest.TestCase):
    def test_copies_follow_the_selector_and_spare_other_secrets(self):
        self.assertEqual(writes(annotations={TARGETS: "team=a"}), {"left": "DELETE", "new": "APPLY"})

    def test_a_secret_without_a_selector_or_in_deletion_has_no_copies(self):
        self.assertEqual(writes(annotations={TARGETS: ""}), {"left": "DELETE"})
        self.assertEqual(writes(annotations={TARGETS: "team"}, deletionTimestamp="2026-01-01T00:00:00Z"), {"left": "DELETE"})
