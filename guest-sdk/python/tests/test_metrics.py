import unittest

from configurator_sdk import metrics, wire


class TestMetrics(unittest.TestCase):
    def test_samples_are_requests_to_the_reserved_extension(self):
        for sample, verb, body in [
            (metrics.counter("a", 1, name="v"), "add", '{"buckets":[],"labels":{"name":"v"},"value":1}'),
            (metrics.gauge("a", 1), "set", '{"buckets":[],"labels":{},"value":1}'),
            (metrics.histogram("a", 1, [2.5]), "observe", '{"buckets":[2.5],"labels":{},"value":1}'),
            (metrics.remove("a"), "remove", '{"buckets":[],"labels":{},"value":0}'),
            (metrics.gauge("a", float("nan")), "set", "null"),
            (metrics.remove("a", key=b"bytes"), "remove", "null"),
        ]:
            self.assertEqual(sample.operation.value, wire.ExtensionRequest("configurator.dev/metrics", verb, "a", body))
