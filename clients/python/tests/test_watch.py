"""Watches yield the difference between pages, coalesce for a slow loop, and survive the failure of a node."""

import asyncio
import random
import signal
import threading
import time
import unittest
from unittest import mock

import kamaitachi
from kamaitachi import AsyncClient, Client, RowChange, _events

from .node import WAIT, Node, cluster

QUICK = ("limits.watch_interval=1ms", "limits.watch_heartbeat=100ms")
TOP = {"columns": "assets", "sort": "assets", "limit": 3}


def put(client, **assets):
    return client.put([{"subject": key, "report_date": "2020", "assets": value} for key, value in assets.items()])


def await_true(condition):
    deadline = time.monotonic() + WAIT
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError("the condition does not hold")
        time.sleep(0.005)


def next_change(read):
    """Skips the events that only report a slow failover."""
    return next(event for event in iter(read, None) if event.changes or event.reset)


def watch_threads():
    return [thread for thread in threading.enumerate() if thread.name == "kamaitachi watch"]


class OneNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node(*QUICK).await_ready()
        cls.addClassCleanup(cls.node.stop)

    def setUp(self):
        self.client = Client(self.node.native, timeout=WAIT)
        self.addCleanup(self.client.close)
        put(self.client, a=40, b=30, c=20, d=10)

    def test_events_say_who_entered_left_moved_and_changed(self):
        events = self.client.watch("assets > 0", **TOP)
        first = next(events)
        self.assertEqual((first.reset, first.changes, first.page["subject"]), (True, (), ["a", "b", "c"]))
        index = put(self.client, b=50, d=25)
        event = next(events)
        self.assertEqual((event.index, event.entered, event.left, event.moved, event.changed), (index, ["d"], ["c"], ["b"], ["b"]))
        self.assertEqual(event.changes, (RowChange("c", 2, None), RowChange("b", 1, 0, True, True), RowChange("d", None, 2)))
        plain = self.client.screen("assets > 0", **TOP)
        self.assertEqual((list(event.page), event.page.total, event.page.more), (list(plain), 4, True))
        events.close()
        await_true(lambda: not watch_threads())

    def test_a_slow_loop_gets_one_event(self):
        events = self.client.watch(**TOP)
        next(events)
        for value in range(100, 130):
            index = put(self.client, d=value)
        await_true(lambda: events.gi_frame.f_locals["follower"]._index >= index)
        event = next(events)
        self.assertEqual((event.index, event.entered, event.left, event.page["assets"][0]), (index, ["d"], ["c"], 129))

    def test_a_ranking_has_the_rows_of_a_snapshot(self):
        query = {"subjects": "a, b, c, d", "field": "assets", "limit": 2}
        events = self.client.watch_snapshot("assets", **query)
        next(events)
        put(self.client, c=99)
        page, plain = next(events).page, self.client.snapshot("assets", **query)
        self.assertEqual((page.names, list(page)), (plain.names, list(plain)))

    def test_a_saved_screen_is_followed_until_it_is_deleted(self):
        self.client.save_screen("top", **TOP)
        events = self.client.watch_saved("top", limit=2)
        self.assertEqual(next(events).page["subject"], ["a", "b"])
        self.client.save_screen("top", columns="year", sort="assets asc")
        event = next(events)
        self.assertEqual((event.reset, event.page.names, event.page["subject"]), (True, ["subject", "name", "year"], ["d", "c"]))
        self.client.delete_screen("top")
        self.assertRaises(kamaitachi.NotFoundError, next, events)

    def test_errors(self):
        self.assertRaisesRegex(ValueError, "newest data", self.client.watch, at="2020")
        self.assertRaisesRegex(ValueError, "at most 10000", self.client.watch_snapshot, "assets", limit=10_001)
        self.assertRaisesRegex(kamaitachi.Error, "WATCH at .*asets", next, self.client.watch("asets > 0"))
        events = self.client.watch(**TOP)
        next(events)
        threading.Timer(0.01, self.client.close).start()
        self.assertRaises(kamaitachi.ClosedError, next, events)
        self.assertRaises(kamaitachi.ClosedError, next, self.client.watch(**TOP))

    def test_asyncio(self):
        async def follow():
            async with AsyncClient(self.node.native, timeout=WAIT) as client:
                seen = []
                with self.assertRaises(kamaitachi.ClosedError):
                    async for event in client.watch(**TOP):
                        seen.append((event.page["subject"], event.entered))
                        await (put(client, d=50) if event.reset else client.close())
                return seen, len(asyncio.all_tasks())

        self.assertEqual(asyncio.run(follow()), ([(["a", "b", "c"], []), (["d", "a", "b"], ["d"])], 1))


class Failover(unittest.TestCase):
    def test_a_watch_outlasts_a_restart_but_not_the_timeout(self):
        node = Node(*QUICK).await_ready()
        self.addCleanup(node.stop)
        with Client(node.native, timeout=WAIT) as client:
            put(client, a=2, b=1)
            patient, hasty = client.watch(**TOP), client.with_options(timeout=1).watch(**TOP)
            next(patient), next(hasty)
            node.kill()
            self.assertRaisesRegex(kamaitachi.UnreachableError, "no node resumed the watch", next, hasty)
            node.start()
            node.await_ready()
            put(client, b=3)
            self.assertEqual(next_change(patient.__next__).changes, (RowChange("b", 1, 0, True, True),))

    @mock.patch("kamaitachi._watch.SILENCE", 0.5)
    def test_watches_move_from_a_node_that_hangs_or_dies(self):
        *nodes, gateway = cluster(settings=QUICK)
        self.addCleanup(lambda: [node.stop() for node in (gateway, *nodes)])
        addresses = [node.native for node in nodes]
        loop = asyncio.new_event_loop()
        self.addCleanup(loop.close)
        with Client(addresses, timeout=WAIT) as client, Client(gateway.native, timeout=WAIT) as behind:
            index = put(client, a=2, b=1)
            awaited = AsyncClient(addresses, timeout=WAIT)
            victim = nodes[1]
            with mock.patch("kamaitachi._cluster.Cluster.choose", lambda self, *_: self.nodes[:2][-1]):  # the victim, or the gateway
                direct, relayed, tasked = (c.with_options(at_least=index).watch(**TOP) for c in (client, behind, awaited))
                readers = [direct.__next__, relayed.__next__, lambda: loop.run_until_complete(tasked.__anext__())]
                self.assertEqual([read().page["subject"] for read in readers], [["a", "b"]] * 3)
            with Client(nodes[0].native, timeout=WAIT) as writer:
                victim.process.send_signal(signal.SIGSTOP)
                self.addCleanup(victim.process.send_signal, signal.SIGCONT)
                index = put(writer, b=3)
                self.assertEqual([(e.index >= index, e.reset, e.moved) for e in map(next_change, readers)], [(True, False, ["b"])] * 3)
                victim.process.send_signal(signal.SIGCONT)
                nodes[2].kill()
                index = put(writer, c=4)
                self.assertEqual([(e.index >= index, e.reset, e.entered) for e in map(next_change, readers)], [(True, False, ["c"])] * 3)
            loop.run_until_complete(tasked.aclose())


def page_of(rows):
    heads = [{"subject": key, "name": key, "group": ""} for key, _ in rows]
    column = {"name": "x", "type": 0, "numbers": [value for _, value in rows]}
    return {"total": 0, "kept": 0, "universe": 0, "rows": heads, "columns": [column]}


class Differences(unittest.TestCase):
    def test_changes_lead_from_any_page_to_any_other(self):
        rnd = random.Random(1)
        for _ in range(500):
            old, new = ([(key, rnd.choice((1.0, 2.0, None))) for key in rnd.sample("abcdefgh", rnd.randrange(8))] for _ in range(2))
            before, after = (_events.applied(None, {"kind": _events.PAGE, "data": page_of(rows)}, 1) for rows in (old, new))
            changes = _events.difference(before, after, lambda *_: None).changes
            flags = [(c.before is None) | (c.after is None) << 1 | c.moved << 2 | c.changed << 3 for c in changes]
            event = {
                "kind": _events.CHANGE,
                "data": page_of([new[c.after] for c in changes if c.before is None or c.changed]),
                "changes": [{"is": bits, "from": c.before or 0, "to": c.after or 0} for bits, c in zip(flags, changes)],
            }
            self.assertEqual(_events.applied(before, event, 2), after)

    def test_an_event_that_does_not_fit_is_an_error(self):
        page = _events.applied(None, {"kind": _events.PAGE, "data": page_of([("a", 1.0)])}, 1)
        for change in ({"is": 2, "from": 1, "to": 0}, {"is": 1, "from": 0, "to": 0}, {"is": 4, "from": 0, "to": 5}):
            event = {"kind": _events.CHANGE, "data": page_of([]), "changes": [change]}
            self.assertRaises(kamaitachi.ProtocolError, _events.applied, page, event, 2)
