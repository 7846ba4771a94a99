"""The tests call a handler like any function."""

import json
import unittest

from configurator_sdk import Output, request
from configurator_sdk.kubernetes import CONFIG_MAP
from configurator_sdk.testing import FakeCluster
from my_module import cleanup, reconcile

METADATA = {"namespace": "shop", "name": "web", "uid": "1"}
MYOBJECT = {"apiVersion": "example.org/v1", "kind": "MyKind", "metadata": METADATA, "spec": {"image": "nginx:1", "replicas": 1}}


class TestHandlers(unittest.TestCase):
    def test_a_myobject_is_available_when_its_deployment_is(self):
        for status in ["True", "False"]:
            cluster = FakeCluster(members={"deployment": {"status": {"conditions": [{"type": "Available", "status": status}]}}})
            [update] = reconcile(MYOBJECT, cluster).to_wire().statuses
            self.assertEqual(json.loads(update.status)["conditions"][0]["status"], status)

    def test_the_cleanup_deletes_the_config_map(self):
        expected = Output(request("unpublish", CONFIG_MAP.delete("default", "mykinds.shop.web")))
        self.assertEqual(cleanup(MYOBJECT, FakeCluster()).to_wire(), expected.to_wire())
