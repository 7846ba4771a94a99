import contextlib
import unittest
from unittest import mock

from configurator_sdk import (
    HandlerError,
    Input,
    Output,
    Result,
    State,
    Trigger,
    _cached_reads,
    _warm_up,
    call,
    handlers,
    http,
)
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


class CachedReadsTest(unittest.TestCase):
    def setUp(self):
        self.asked = []
        self.enterContext(mock.patch.dict(handlers._HANDLERS, clear=True))
        self.enterContext(mock.patch.multiple(_cached_reads, try_read=self.try_read, is_needed=False))

    def try_read(self, reads):
        names = [read.request_name for read in reads]
        self.asked.append(names)
        return None if "read#pods shop/live" in names else [Result.answered(name, name).to_wire() for name in names]

    def test_the_host_is_asked_only_for_unanswered_reads(self):
        @reconciler
        def root(app, cluster):
            results = cluster.read_all([]) + cluster.read_all(POD.get("shop", name) for name in "aba")
            return Output().status([result.object for result in results])

        names = ["read#pods shop/a", "read#pods shop/b", "read#pods shop/a#2"]
        for earlier in ([], names[1:2], names):
            last = State.of(*(Result.answered(name, name) for name in earlier))
            self.assertEqual(call("root", Input.of(last=last)).to_wire(), Output().status(names).to_wire())
        self.assertEqual(self.asked, [names, names[::2]])

    def test_a_miss_suspends_and_ends_the_asking(self):
        @reconciler
        def root(app, cluster):
            for name in ("a", "live", "b"):
                with contextlib.suppress(BaseException):
                    cluster.read(POD.get("shop", name))

        self.assertEqual([read.request_name for read in call("root", Input.of()).to_wire().reads], ["read#pods shop/live"])
        self.assertEqual(self.asked, [["read#pods shop/a"], ["read#pods shop/live"]])

    def test_a_send_always_suspends(self):
        reconciler("root")(lambda app, cluster: cluster.send("get", POD.get("shop", "a")))
        self.assertEqual([sent.request_name for sent in call("root", Input.of()).requests], ["send#get"])
        self.assertEqual(self.asked, [])

    def test_the_warm_up_calls_no_handler_of_the_module_and_leaves_none_behind(self):
        own = handlers.handler("reconcile")(mock.Mock())
        before = handlers.describe()
        _warm_up.run(lambda name, input: call(name, Input(input)))
        own.assert_not_called()
        self.assertEqual((handlers.describe(), _cached_reads.try_read, _cached_reads.is_needed), (before, self.try_read, False))
