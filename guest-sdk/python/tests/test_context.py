import unittest
from datetime import UTC, datetime

from configurator_sdk.context import Context


class TestContext(unittest.TestCase):
    def test_the_time_is_a_string_and_a_datetime(self):
        context = Context(Context.wire_of(now="2026-01-31T08:00:00.250Z"))
        self.assertEqual(context.now, "2026-01-31T08:00:00.250Z")
        self.assertEqual(context.time, datetime(2026, 1, 31, 8, 0, 0, 250_000, UTC))
