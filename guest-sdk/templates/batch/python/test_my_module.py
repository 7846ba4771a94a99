"""The tests call a handler like any function."""

import unittest

from configurator_sdk import Input

from my_module import read_nodes


class TestReadNodes(unittest.TestCase):
    def test_pods_on_one_node_share_a_read(self):
        pod = {"spec": {"nodeName": "worker-1"}}
        output = read_nodes(Input.of(pod, pod, batch=True))
        self.assertEqual([read.group_by for read in output.requests], ["nodes"])
