"""Conditions, owner references and quantities."""

import unittest

from configurator_sdk import HandlerError, conditions, owners, quantities


def app(generation=2, uid="1"):
    earlier = [
        {"type": "Available", "status": "True", "lastTransitionTime": "earlier"},
        {"type": "Old", "status": "True", "observedGeneration": 1},
        {"type": "Failed", "status": "False"},
    ]
    metadata = {"name": "web", "uid": uid, "generation": generation}
    return {"apiVersion": "a/v1", "kind": "App", "metadata": metadata, "status": {"observedGeneration": 2, "conditions": earlier}}


class TestHelpers(unittest.TestCase):
    def test_the_time_changes_only_with_the_status(self):
        now = "2026-01-01T00:00:00Z"
        for status, text, time in [(True, "True", "earlier"), (False, "False", now), (None, "Unknown", now)]:
            self.assertEqual(
                conditions.for_object(app(3), "2026-01-01T00:00:00.250Z", "Available", status, "Why"),
                {"type": "Available", "status": text, "reason": "Why", "message": "", "lastTransitionTime": time, "observedGeneration": 3},
            )

    def test_a_stale_or_absent_condition_is_not_true(self):
        for name in ["Available", "Old", "Failed", "Absent"]:
            self.assertEqual([conditions.is_true(one, name) for one in (app(2), app(3), None)], [name == "Available", False, False])

    def test_an_owner_is_identified_by_its_uid(self):
        owner = owners.reference(app())
        self.assertEqual(owner, {"apiVersion": "a/v1", "kind": "App", "name": "web", "uid": "1", "controller": True})
        child = {"metadata": {"ownerReferences": [owner]}}
        self.assertEqual([owners.is_owned_by(child, app(uid=uid)) for uid in "12"], [True, False])
        self.assertRaisesRegex(HandlerError, "`metadata.uid`", owners.reference, app(uid=""))

    def test_quantities_are_exact_and_round_away_from_zero(self):
        texts = ["0", 2.007, "-1500m", "+.5Ki", "1.k", "1E3", "1n", "1e-99"]
        self.assertEqual([quantities.value(text) for text in texts], [0, 3, -2, 512, 1000, 1000, 1, 1])
        self.assertEqual([quantities.milli_value(text) for text in texts], [0, 2007, -1500, 512_000, 10**6, 10**6, 1, 1])

    def test_malformed_and_huge_quantities_are_refused(self):
        for text in ["", ".", "Gi", "1K", "1GB", "1 Gi", "1\n", "1.2.3", "--1", "1e", "٣", "8Ei", "1e999999999", None]:
            with self.subTest(text):
                self.assertRaises(HandlerError, quantities.value, text)

    def test_formatting_is_exact(self):
        self.assertEqual([quantities.format_binary(units) for units in (0, 1000, -2048, 1536 << 20)], ["0", "1000", "-2Ki", "1536Mi"])
        self.assertEqual([quantities.format_milli(units) for units in (0, -1500, 2000)], ["0", "-1500m", "2"])
