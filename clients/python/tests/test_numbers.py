"""Queries send the numbers of their subjects once these are known, and name them again where a node knows others."""

import unittest
from typing import Any, Dict, List

import kamaitachi
from kamaitachi import _messages as messages
from kamaitachi._calls import Attempt, Call, Patience, Request
from kamaitachi._cluster import Cluster
from kamaitachi._msgpack import unpack
from kamaitachi._numbers import Numbers
from kamaitachi._session import Demands, Reply
from kamaitachi.errors import ProtocolError, UnknownNumberError

from .node import filings

SUBJECTS = ["s1", "s2", "s3"]


class Steps(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = Cluster(["a:1"])
        self.node = self.cluster.nodes[0]
        self.node.epoch = 7

    def begin(self, subjects: List[str]) -> None:
        request: Request[Any] = Request("SNAPSHOT", {"view": {"ids": ["x"], "with": 1}, "subjects": subjects}, lambda answer, _: answer)
        self.call = Call(request, self.cluster, Patience(), Demands())
        self.steps = self.call.steps()
        self.assertIsInstance(next(self.steps), Attempt)

    def sent(self) -> Dict[str, Any]:
        query = messages.SNAPSHOT.read(unpack(self.call.payload()))
        return {"subjects": query["subjects"], "asks": query["view"]["with"] & 32 != 0, "numbers": query["view"]["numbers"]}

    def told(self, epoch: int, *numbers: int) -> None:
        packed = epoch.to_bytes(8, "little") + b"".join(number.to_bytes(4, "little") for number in numbers)
        with self.assertRaises(StopIteration):
            self.steps.send(Reply(1, 0, 5, messages.RESULT.write({"with": 32, "numbers": packed})))

    def test_they_are_asked_for_once_and_sent_from_then_on(self) -> None:
        self.begin(SUBJECTS)
        self.assertEqual(self.sent(), {"subjects": SUBJECTS, "asks": True, "numbers": b""})
        self.told(7, 1, 2, 3)
        self.begin(["s3", "s1", "s1"])
        by_number = b"\x07" + bytes(7) + b"\x03\0\0\0\x01\0\0\0\x01\0\0\0"
        self.assertEqual(self.sent(), {"subjects": [], "asks": False, "numbers": by_number})
        self.begin(["s3", "s4", "s1"])
        self.assertEqual(self.sent()["subjects"], ["s3", "s4", "s1"])
        self.begin(SUBJECTS[:2])  # shorter by name
        self.assertEqual(self.sent(), {"subjects": SUBJECTS[:2], "asks": False, "numbers": b""})

    def test_another_epoch_takes_one_more_try(self) -> None:
        self.begin(SUBJECTS)
        self.sent()
        self.told(7, 1, 2, 3)
        self.begin(SUBJECTS)
        self.sent()
        self.assertIsInstance(self.steps.throw(UnknownNumberError("another epoch", "0000000000000008")), Attempt)
        self.assertEqual(self.sent(), {"subjects": SUBJECTS, "asks": True, "numbers": b""})
        self.assertEqual(self.node.epoch, 8)

    def test_a_node_without_numbers_is_sent_names(self) -> None:
        self.node.epoch = 0
        self.begin(SUBJECTS)
        self.assertEqual(self.sent(), {"subjects": SUBJECTS, "asks": False, "numbers": b""})

    def test_as_many_are_told_as_were_asked_for(self) -> None:
        with self.assertRaises(ProtocolError):
            Numbers().learn(SUBJECTS, bytes(12))


class Node(unittest.TestCase):
    def test_answers_are_the_same_by_name_and_by_number(self) -> None:
        with kamaitachi.Client(filings().native) as client:
            subjects = ["us:AAPL", "us:MSFT", "us:XOM", "us:GOOG/GOOGL"]
            first = client.snapshot("operating_revenue", subjects=subjects)
            cluster = client._shared.cluster
            self.assertIsNotNone(cluster.numbers.pack(cluster.nodes[0].epoch, subjects))
            self.assertEqual(list(client.snapshot("operating_revenue", subjects=subjects)), list(first))
            self.assertEqual(len(client.recent("operating_revenue", subjects, limit=2)), 2 * len(subjects))
