"""The tests call a handler like any function."""

import unittest

from configurator_sdk import Input

from my_module import root


class TestRoot(unittest.TestCase):
    def test_the_service_waits_for_the_deployment(self):
        myobject = {"metadata": {"namespace": "shop", "name": "web"}, "spec": {"image": "nginx:1"}}
        deployment, service = root(Input.of(myobject)).to_wire().desired.entries
        self.assertEqual(service.depends_on, [deployment.name])
