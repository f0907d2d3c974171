"""What is sent and read is what protocol/SPEC.md says, byte for byte."""

import contextlib
import unittest
from typing import Any

from kamaitachi import _answers as answers
from kamaitachi import _messages as messages
from kamaitachi._cluster import Cluster, hash_of
from kamaitachi._msgpack import MAX_DEPTH, Packed, pack, unpack
from kamaitachi._feeds import feed_table
from kamaitachi._returns import performance
from kamaitachi._session import MAX_HELLO_FRAME, Demands, Identity, Session
from kamaitachi.errors import ProtocolError, TooLargeError

from . import golden

READERS = {
    **dict.fromkeys(("SNAPSHOT", "PERIOD", "SELECT_PERIOD"), answers.result(("a", "b"))),
    "SEARCH": answers.result(()),
    "SCREEN": answers.screen(True),
    "GROUPS": answers.groups,
    "FEEDS": feed_table,
    "RETURNS": performance,
    "BACKTEST": answers.screen_at_dates([0], True),
    "EXPLAIN": answers.explanation,
    "SUBJECTS": answers.subjects,
    "VALUES": answers.values,
    "TABLES": answers.catalog,
}

# The frames of operations that the client speaks, at the time when it was written. What a later version adds to a
# message, under a field at its end, may be unknown here.
KNOWN = 57


class GoldenFrames(unittest.TestCase):
    def test_every_message_that_the_client_speaks_is_decoded_and_encoded(self) -> None:
        held = 0
        for frame in golden.frames():
            if frame.operation not in messages.OPERATIONS:
                continue
            with self.subTest(frame.name):
                *head, payload = unpack(frame.data[4:])
                request, answer = messages.OPERATIONS[frame.operation][1:]
                message = messages.ERROR if frame.reply and head[1] else answer if frame.reply else request
                if payload is not None and len(payload) > len(message.fields):
                    print(f"{frame.name} has fields that are newer than this client")
                    continue
                values: Any = None if payload is None and message.optional else message.read(payload)
                body = pack([*head, Packed(pack(message.write(values)))])
                self.assertEqual(len(body).to_bytes(4, "big") + body, frame.data)
                held += 1
        self.assertGreaterEqual(held, KNOWN)


class Tables(unittest.TestCase):
    def test_the_tables_of_fields_are_those_of_the_specification(self) -> None:
        specified = golden.tables()
        for name, value in vars(messages).items():
            if not isinstance(value, messages.Message) or not specified.get(value.name):
                continue
            with self.subTest(name):
                ours = [(label, kind) for label, kind, _ in value.fields]
                self.assertEqual(ours, specified[value.name][: len(ours)])  # fields are added behind the last
        self.assertGreater(len(specified), 40)

    def test_operations_have_their_numbers(self) -> None:
        for name, (number, _, _) in messages.OPERATIONS.items():
            self.assertTrue(f"\n| {number} | {name} |" in golden.SPEC, name)

    def test_subjects_lie_on_the_ring_where_the_specification_says(self) -> None:
        self.assertEqual(f"{hash_of('33:300000'):x}", "cfc57ce559f44476")
        nodes = Cluster(["node-0:7080", "node-1:7080", "node-2:7080"]).ranked("33:300000")
        self.assertEqual([node.host for node in nodes], ["node-2", "node-1", "node-0"])


def deep(arrays: int) -> bytes:
    return b"\x91" * arrays + b"\xc0"


def listed_subject(i: int) -> Any:
    """Returns a subject as it is on the wire. The subjects differ in their numbers of topics and tags."""
    tags = [["sector", f"s{i % 3}"], ["concept", "股票"], ["concept", "x" * 40]][: i % 4]
    return [f"k{i}", None, "listed", "", "stock", ["a", "b"][: i % 3], tags, i % 13]


class LongListings(unittest.TestCase):
    def test_pairs_that_begin_alike_stay_apart(self) -> None:
        others: Any = ("b", "bb", "", "x" * 31, "x" * 32, "股票", 1, -1, 300, None, ["b"], b"b", 1.5)
        pairs = [["a", other] for other in others] + [[other, "a"] for other in others]
        self.assertEqual(unpack(pack([pairs, pairs, 1])), [pairs, pairs, 1])

    def test_equal_tags_take_no_objects_of_their_own(self) -> None:
        wire = unpack(pack([[listed_subject(9), listed_subject(21)]]))
        self.assertIs(wire[0][0][6][0], wire[0][1][6][0])
        first, second = messages.SUBJECT_LIST.read(wire)["subjects"]
        self.assertIs(first["tags"][0], second["tags"][0])

    def test_rows_share_no_lists(self) -> None:
        table = answers.subjects(messages.SUBJECT_LIST.read(unpack(pack([[listed_subject(17), listed_subject(29)]]))), 1)
        for column in ("topics", "tag.sector"):
            self.assertEqual(table[column][0], table[column][1])
            self.assertIsNot(table[column][0], table[column][1])

    def test_a_malformed_tag_is_refused(self) -> None:
        for tag in (["a", 1], ["a", ["b"]], ["a", "b", "c"], ["a", b"\xff"], "ab"):
            with self.subTest(tag), self.assertRaises(ProtocolError):
                messages.SUBJECT_LIST.read([[["k", "", "", "", "", [], [tag]]]])

    def test_a_subject_has_all_its_tags_of_a_kind(self) -> None:
        table = answers.subjects(messages.SUBJECT_LIST.read([[listed_subject(i) for i in range(8, 40)]]), 1)
        self.assertEqual(table["tag.sector"][:4], [None, ["s0"], ["s1"], ["s2"]])
        self.assertEqual(table["tag.concept"][:4], [None, None, ["股票"], ["股票", "x" * 40]])


class HostileBytes(unittest.TestCase):
    def test_lengths_are_refused_before_anything_is_made_of_them(self) -> None:
        for data in (
            b"\xdd\xff\xff\xff\xff",  # an array of four billion
            b"\xc6\xff\xff\xff\xff\x00",
            b"\xdb\x7f\xff\xff\xff",
            b"\xdc\x00",
            b"\x91\xa3ab",  # a text that ends early
            b"\x92\xa1a",
            b"\x92\x92\xa1a\xa1b\x92\xa1a\xa1",  # a repeated pair that ends early
            b"\x91" * MAX_DEPTH + b"\x92\xa1a\xa1b",
            b"\xcb\x00",
            b"",
            b"\x80",  # a map
            b"\xc3",
            b"\xd4\x00\x00",
            b"\x01\x02",
            deep(MAX_DEPTH + 1),
        ):
            with self.subTest(data), self.assertRaises(ProtocolError):
                unpack(data)
        unpack(deep(MAX_DEPTH))

    def test_a_long_list_of_keys_may_have_any_other_value(self) -> None:
        for other in ("k", "", "x" * 31, "x" * 32, "à", "股票", 5, None, ["a"], b"\xa1a"):
            for at in (0, 1, 50, 98, 99):
                keys: Any = [f"k{i}" for i in range(100)]
                keys[at] = other
                self.assertEqual(unpack(pack([keys, 1, "a"])), [keys, 1, "a"])

    def test_a_frame_over_the_limit_is_refused_by_its_length_alone(self) -> None:
        session = Session(Identity(max_reply=1000))
        with self.assertRaisesRegex(ProtocolError, "16385"):
            session.receive((MAX_HELLO_FRAME + 1).to_bytes(4, "big"))

    def test_a_reply_over_the_limit_is_passed_over_and_ends_its_request(self) -> None:
        session = Session(Identity(max_reply=100), welcome={"version": 1})
        large = b"\x94\xcd\x01\x00" + bytes(997)
        small = next(f for f in golden.frames() if f.name == "ping_reply").data
        data = len(large).to_bytes(4, "big") + large + small
        for size in (5, 700, len(data)):
            replies = []
            for at in range(0, len(data), size):
                replies += session.receive(data[at : at + size])
                self.assertLess(len(session._in), max(size, 20) + 20)
            self.assertEqual([(reply.id, reply.code) for reply in replies], [(256, 6), (7, 0)])
        with self.assertRaisesRegex(TooLargeError, "1001 bytes, more than max_reply 100"):
            replies[0].decode(messages.RESULT)
        with self.assertRaises(ProtocolError):
            session.receive((101).to_bytes(4, "big") + bytes(20))

    def test_no_mutation_of_a_reply_raises_anything_but_a_protocol_error(self) -> None:
        for frame in golden.frames():
            if not frame.reply or frame.operation not in messages.OPERATIONS:
                continue
            for at in range(4, len(frame.data)):
                for byte in (0x00, 0x7F, 0x90, 0xC0, 0xDD, 0xFF, frame.data[at] ^ 1):
                    data = frame.data[:at] + bytes((byte,)) + frame.data[at + 1 :]
                    with contextlib.suppress(ProtocolError):
                        read(frame.operation, data)

    def test_replies_are_whole_however_their_bytes_come(self) -> None:
        frame = next(f for f in golden.frames() if f.name == "screen_reply").data
        session = Session(Identity(), welcome={"version": 1})
        replies = []
        for at in range(0, 3 * len(frame), 7):
            replies += session.receive((3 * frame)[at : at + 7])
        self.assertEqual([reply.id for reply in replies], [7, 7, 7])


def read(operation: str, frame: bytes) -> None:
    """Reads a frame as the client does, up to the table that a user gets."""
    for reply in Session(Identity(), welcome={"version": 1}).receive(frame):
        if reply.code:
            return
        answer = reply.decode(messages.OPERATIONS[operation][2])
        reader = READERS.get(operation)
        if reader:
            repr(reader(answer, reply.applied))


class Frames(unittest.TestCase):
    def test_an_answer_of_several_replies_ends_with_the_last_or_with_an_error(self) -> None:
        session = Session(Identity(), welcome={"max_request": 100})
        for replies in (1, 3, 3):
            session.request(30, pack(None), 0, Demands(), replies)
        frames = {}
        for name in ("ping_reply", "error_reply"):
            frames[name] = next(f for f in golden.frames() if f.name == name).data
        ok, error = frames["ping_reply"], frames["error_reply"]

        def of(request: int, frame: bytes) -> bytes:
            return frame[:5] + bytes((request,)) + frame[6:]

        found = session.receive(of(2, ok) + of(3, ok) + of(2, ok) + of(1, ok) + of(3, error) + of(2, ok))
        self.assertEqual([(reply.id, reply.code, len(reply.before)) for reply in found], [(1, 0, 0), (3, 9, 1), (2, 0, 2)])

    def test_flags_of_a_request_come_with_what_they_announce(self) -> None:
        session = Session(Identity(), welcome={"max_request": 100})
        frame = session.request(2, pack(None), 250, Demands(at_least=9, linearizable=True))
        self.assertEqual(unpack(frame[4:]), [1, 2, 6, 250, 9, None])
