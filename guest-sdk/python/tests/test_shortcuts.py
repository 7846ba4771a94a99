import unittest
from datetime import UTC, datetime, timedelta, timezone
from unittest import mock

from configurator_sdk import (
    HandlerError,
    Input,
    Output,
    call,
    desired_entry,
    document,
    handlers,
    wire,
)
from configurator_sdk.cluster import (
    Object,
    Resource,
    again,
    desired,
    entry,
    kubernetes,
    reconciler,
    status,
)
from configurator_sdk.testing import FakeCluster
from configurator_sdk.webhook import defaulter

WEB = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"namespace": "shop", "name": "web", "uid": "u1", "resourceVersion": "7"}}


def patched(function, watched=WEB):
    with mock.patch.object(handlers, "_HANDLERS", {}):
        return [one.operation.value for one in reconciler(function)(watched, FakeCluster()).requests]


def defaulted(function):
    review = {"operation": "UPDATE", "oldObject": WEB, "userInfo": {}, "dryRun": False}
    with mock.patch.object(handlers, "_HANDLERS", {}), mock.patch("configurator_sdk.log.error"):
        defaulter("a")(function)
        return document.value(call("a", Input.of(WEB, args={"configurator.dev/webhook": review})).to_wire().output)["object"]


class Shortcuts(unittest.TestCase):
    def test_a_member_has_the_options_of_its_entry_and_the_name_of_its_key(self):
        entries = desired(plain=WEB, kept=entry(WEB, on_delete="retain")).to_wire().desired.entries
        self.assertEqual(entries, [desired_entry("plain", WEB), desired_entry("kept", WEB, on_delete=wire.OnDelete.RETAIN)])
        self.assertRaisesRegex(ValueError, "an entry with another name", desired, one=desired_entry("other", WEB))

    def test_times_need_no_input(self):
        self.assertEqual(FakeCluster().now, datetime(2026, 1, 1, tzinfo=UTC))
        noon = datetime(2026, 1, 1, 13, tzinfo=timezone(timedelta(hours=1)))
        self.assertEqual(status({"at": noon}).again(5).to_wire(), again(5).status({"at": "2026-01-01T12:00:00Z"}).to_wire())
        self.assertRaisesRegex(TypeError, "needs a time zone", status, {"at": noon.replace(tzinfo=None)})

    def test_a_patch_is_for_the_object_and_the_version_that_were_read(self):
        [label] = patched(lambda one, cluster: cluster.patch(one, {"metadata": {"labels": {"team": None}}}))
        self.assertEqual((label.group, label.version, label.plural, label.namespace, label.name), ("apps", "v1", "deployments", "shop", "web"))
        self.assertEqual((label.resource_body, label.precondition), ('{"metadata":{"labels":{"team":null}}}', wire.Precondition("u1", "7")))

    def test_a_patch_has_the_plural_of_the_read_or_else_the_regular_one(self):
        for kind, plural in [("Ingress", "ingresses"), ("Policy", "policies"), ("Gateway", "gateways"), ("Endpoints", "endpoints")]:
            self.assertEqual(patched(lambda one, cluster: cluster.patch(one, {}), {**WEB, "kind": kind})[0].plural, plural)
        cluster = FakeCluster([{**WEB, "kind": "Mouse"}])
        cluster.patch(cluster.list(Resource("apps", "v1", "mice", "Mouse"))[0], {})
        self.assertEqual(cluster.patches[0].operation.value.plural, "mice")

    def test_a_patch_that_would_be_lost_is_refused_and_a_failed_output_has_none(self):
        self.assertRaisesRegex(ValueError, "would ignore the status", patched, lambda one, cluster: cluster.patch(one, {"status": {}}))
        self.assertRaisesRegex(ValueError, "has a patch already", patched, lambda one, cluster: cluster.patch(one, {}) or cluster.patch(one, {}))
        self.assertEqual(patched(lambda one, cluster: cluster.patch(one, {}) or Output().failed(HandlerError("no"))), [])
        self.assertRaisesRegex(HandlerError, "a webhook cannot patch", defaulted, lambda one, request: request.cluster.patch(one, {}))

    def test_a_selector_may_be_a_dict_whose_values_stay_values(self):
        def texts(**options):
            read = kubernetes.POD.list(**options).value
            return read.label_selector, read.field_selector

        self.assertEqual(texts(labels={"b": "2", "a": "1"}, fields={"spec.nodeName": "a,b=c"}), ("a=1,b=2", r"spec.nodeName=a\,b\=c"))
        expressions = [{"key": "tier", "operator": "NotIn", "values": ["a", "b"]}, {"key": "old", "operator": "DoesNotExist"}]
        self.assertEqual(texts(labels={"matchLabels": {"a": "1"}, "matchExpressions": expressions}, fields={}), ("a=1,tier notin (a,b),!old", None))
        for labels in [{"a": "b,c"}, {"a": None}, {"a!": "b"}, {"matchExpressions": [{"key": "a", "operator": "In"}]}, {"matchLabels": {}, "a": "b"}]:
            self.assertRaises(ValueError, texts, labels=labels)

    def test_a_value_of_a_secret_is_text_and_a_missing_one_an_error(self):
        secret = Object({"kind": "Secret", "data": {"password": "cMOkc3M=", "key": "/w=="}})
        self.assertEqual(secret.decoded("password"), "päss")
        self.assertRaisesRegex(ValueError, "has no key token; it has: password, key", secret.decoded, "token")
        self.assertRaisesRegex(ValueError, "holds no text", secret.decoded, "key")

    def test_a_defaulter_changes_its_object_through_the_shortcuts(self):
        def label(one, request):
            one.labels["was"] = request.old_object.name + one.annotations.get("a", "") + one.spec.get("a", "")

        self.assertEqual(defaulted(label), {**WEB, "metadata": {**WEB["metadata"], "labels": {"was": "web"}}})
