import unittest
from unittest import mock

from configurator_sdk import HandlerError, Input, Output, Trigger, call, handlers, http
from configurator_sdk.cluster import desired, reconciler
from configurator_sdk.kubernetes import POD, SECRET
from configurator_sdk.testing import FakeCluster

WEB = {"kind": "Pod", "metadata": {"namespace": "shop", "name": "web", "labels": {"app": "web"}}}


class ClusterTest(unittest.TestCase):
    def setUp(self):
        self.enterContext(mock.patch.dict(handlers._HANDLERS, clear=True))

    def test_a_test_passes_plain_objects(self):
        @reconciler
        def reconcile(app, cluster):
            seen = [cluster.member("web").name, cluster.config("zone"), cluster.secret("token"), cluster.get(SECRET, "shop", "web")]
            seen.append(cluster.send("create", http.post("https://example.org")).response.json())
            return desired(web=cluster.get(POD, app.namespace, "web")).status({"seen": seen})

        responses = {"POST https://example.org": (201, 7)}
        cluster = FakeCluster([WEB], members={"web": WEB}, config={"zone": "a"}, secrets={"token": "t"}, responses=responses)
        output = reconcile({"metadata": {"namespace": "shop"}}, cluster)
        self.assertEqual(output.to_wire(), desired(web=WEB).status({"seen": ["web", "a", "t", None, 7]}).to_wire())
        self.assertEqual([sent.request_name for sent in cluster.sent], ["create"])
        with self.assertRaisesRegex(HandlerError, "no response to `GET"):
            cluster.fetch("https://example.org")

    def test_a_test_sets_the_trigger_and_reads_only_metadata(self):
        trigger = Trigger("dependency", object=POD.key("shop", "web"))
        cluster = FakeCluster([{**WEB, "spec": {}}], trigger=trigger)
        self.assertEqual([cluster.trigger, Input.of(trigger=trigger).trigger], [trigger, trigger])
        self.assertEqual(cluster.list(POD, metadata_only=True), [WEB])
        self.assertIn("spec", cluster.get(POD, "shop", "web", follow=[]))

    def test_the_fake_evaluates_selectors(self):
        for labels, count in {"app=web,!x": 1, "app in (db, web),app": 1, "app!=web": 0, "app notin (web)": 0, "x": 0}.items():
            self.assertEqual(len(FakeCluster([WEB]).list(POD, labels=labels)), count, labels)
        self.assertEqual(FakeCluster([WEB]).list(POD, fields="metadata.name=db"), [])

    def test_an_error_counts_only_without_a_suspension(self):
        @reconciler("root")
        def fails(app, cluster):
            try:
                cluster.read_all([POD.get("shop", name) for name in app["pods"]])
            finally:
                raise ValueError("broken")

        self.assertEqual([read.request_name for read in call("root", Input.of({"pods": ["a"]})).to_wire().reads], ["read#pods shop/a"])
        with self.assertRaisesRegex(HandlerError, "broken"):
            call("root", Input.of({"pods": []}))

    def test_none_is_an_empty_output(self):
        reconciler("root")(lambda app, cluster: None)
        self.assertEqual(call("root", Input.of()).to_wire(), Output().to_wire())
