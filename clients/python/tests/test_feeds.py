"""The listing of feeds."""

import unittest

from kamaitachi import Client, _messages
from kamaitachi._feeds import feed_table

from .node import Node


class Feeds(unittest.TestCase):
    def test_a_new_node_has_none(self):
        node = Node().await_ready()
        self.addCleanup(node.stop)
        with Client(node.native) as client:
            self.assertEqual(len(client.feeds()), 0)

    def test_states_and_times(self):
        rows = [["a", "t", "pg", "1", 990, 990], ["b", "t", "pg", "1", 990, 0, "down", 990, 1], ["c", "t", "pg", "1", 100, 100]]
        rows.append(["d", "t", "pg", "1", 800, 800])
        table = feed_table(_messages.FEED_LIST.read([rows, 1000]), 7)
        self.assertEqual(list(table["state"]), ["ok", "failing", "silent", "lagging"])
        self.assertEqual([time and time.timestamp() for time in table["last_success"]], [990, None, 100, 800])
