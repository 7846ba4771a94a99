"""The tests call a handler like any function."""

import unittest

from configurator_sdk import Input, wire

from my_module import approve


class TestApprove(unittest.TestCase):
    def test_a_myobject_waits_for_its_approval(self):
        self.assertIsInstance(approve(Input.of()).to_wire().outcome, wire.Outcome_Wait)

    def test_an_approval_completes_the_step(self):
        approved = Input.of(cause=wire.Cause_Signal(wire.Signal("approved", None)))
        self.assertIsInstance(approve(approved).to_wire().outcome, wire.Outcome_Done)
