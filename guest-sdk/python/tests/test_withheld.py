import unittest

from configurator_sdk import HandlerError
from configurator_sdk.configstore import Basic
from configurator_sdk.kubernetes import POD
from configurator_sdk.secretstore import Secret
from configurator_sdk.testing import FakeCluster


class WithheldTest(unittest.TestCase):
    def test_withheld_content_names_its_rule(self):
        for write, field, rule in [
            (Secret("db").create(), "value", "secretstore: {names: [db], verbs: [get]}"),
            (Basic("zone").put("1"), "value", "configstore: {prefixes: [zone], verbs: [get]}"),
            (POD.apply("shop", "web", {}), "status", "[pods], namespaces: [shop], names: [web], verbs: [get]}"),
        ]:
            found = FakeCluster(write_only=True).send("write", write).object
            for read in (found.get, found.__getitem__):
                with self.assertRaises(HandlerError) as raised:
                    read(field)
                self.assertIn(rule, str(raised.exception))

    def test_the_identity_stays_readable(self):
        found = FakeCluster(write_only=True).send("write", Secret("db").create()).object
        self.assertEqual((found, found.get("version")), ({"name": "db", "version": 1}, 1))
