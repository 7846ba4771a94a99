import json
import unittest
from unittest.mock import patch

from configurator_sdk import HandlerError, Input, handlers, webhook
from configurator_sdk.testing import FakeCluster

UPDATE = {"operation": "UPDATE", "oldObject": {"size": 2}, "userInfo": {"username": "u"}, "dryRun": False}


def call(decorator, function, request=UPDATE):
    with patch.dict(handlers._HANDLERS):
        decorator("webhook")(function)
        output = handlers.call("webhook", Input.of({"size": 1}, args={"configurator.dev/webhook": request}))
    return json.loads(output.to_wire().output)


class WebhookTest(unittest.TestCase):
    def test_a_denial_keeps_its_warnings(self):
        def validate(app, request):
            request.warn(request.user_info["username"])
            raise webhook.Denied(f"{app['size']} is not {request.old_object['size']}")

        self.assertEqual(call(webhook.validator, validate), {"denied": "1 is not 2", "warnings": ["u"]})

    def test_only_defaulters_and_converters_return_the_object(self):
        self.assertIsNone(call(webhook.validator, lambda app, _: app.update(size=3))["object"])
        self.assertEqual(call(webhook.defaulter, lambda app, _: app.update(size=3))["object"], {"size": 3})
        converted = call(webhook.converter, lambda app, to: app.update(to=to), {"desiredAPIVersion": "v2"})
        self.assertEqual(converted, {"object": {"size": 1, "to": "v2"}})

    def test_denied_fields_become_causes(self):
        verdict = call(webhook.validator, lambda _, request: request.deny_field("size", request.sub_resource), {**UPDATE, "subResource": "scale"})
        self.assertEqual(verdict["causes"], [{"field": "size", "message": "scale"}])

    def test_a_denied_field_outlasts_an_error_and_a_suspension(self):
        causes = [{"field": "size", "message": "no"}]
        failed = call(webhook.validator, lambda app, request: request.deny_field("size", "no") or app["typo"])
        self.assertEqual(failed, {"causes": causes, "error": "KeyError: 'typo'", "warnings": []})
        suspended = call(webhook.defaulter, lambda _, request: request.deny_field("size", "no") or request.cluster.config("limit"))
        self.assertEqual(suspended, {"causes": causes})

    def test_a_read_suspends_unless_a_fake_cluster_answers(self):
        def validate(app, request):
            request.warn(request.cluster.config("limit"))

        with patch.dict(handlers._HANDLERS):
            webhook.validator("webhook")(validate)
            output = handlers.call("webhook", Input.of({}, args={"configurator.dev/webhook": UPDATE})).to_wire()
        self.assertEqual((output.output, len(output.reads)), (None, 1))
        request = webhook.Request(cluster=FakeCluster(config={"limit": "3"}))
        validate({}, request)
        self.assertEqual(request.warnings, ["3"])

    def test_a_returned_value_is_a_failure(self):
        with self.assertRaisesRegex(HandlerError, "must return None"):
            call(webhook.validator, lambda app, request: False)

    def test_a_decorator_without_a_name_is_refused(self):
        for decorator in (handlers.handler, webhook.validator, webhook.defaulter, webhook.converter):
            with self.subTest(decorator.__name__), self.assertRaisesRegex(TypeError, r'add \("call"\)'):
                decorator(call)
