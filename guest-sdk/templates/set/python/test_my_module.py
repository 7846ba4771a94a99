"""The tests call a handler like any function."""

import unittest

from configurator_sdk.testing import FakeCluster
from my_module import reconcile


class TestReconcile(unittest.TestCase):
    def test_the_owner_is_greeted(self):
        team = {"kind": "ConfigMap", "metadata": {"namespace": "shop", "name": "team"}, "data": {"owner": "ann"}}
        output = reconcile({"metadata": {"name": "shop"}}, FakeCluster([team]))
        self.assertIn("hello, ann", str(output.to_wire().desired))
