"""Watches report that they are stale, and reads and watches leave a node that is behind."""

import asyncio
import contextlib
import signal
import socket
import socketserver
import threading
import time
import unittest
from unittest import mock

from kamaitachi import AsyncClient, Client, UnreachableError, _events, _messages
from kamaitachi._answers import index
from kamaitachi._calls import Request
from kamaitachi._features import FEATURES
from kamaitachi._msgpack import pack, unpack

from .node import WAIT, Node
from .test_watch import TOP, await_true, put

READ = Request("GET", {"subject": "a"}, index)


class ScriptedNode(socketserver.ThreadingTCPServer):
    """A node whose state a test sets. Its applied index identifies it."""

    daemon_threads = True

    def __init__(self, test, applied, code=""):
        super().__init__(("127.0.0.1", 0), None)
        self.applied, self.code, self.hellos, self.watches = applied, code, 0, 0
        self.address = f"127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)

    def finish_request(self, sock, _):
        def respond(message, **fields):
            if self.code and message is not _messages.NOTHING:
                fields["stale"] = {"code": self.code, "since": 1000}
            body = pack([request, 0, self.applied, message.write(fields)])
            sock.sendall(len(body).to_bytes(4, "big") + body)

        with contextlib.suppress(OSError):
            while size := int.from_bytes(sock.recv(4, socket.MSG_WAITALL), "big"):
                request, operation, *_ = unpack(sock.recv(size, socket.MSG_WAITALL))
                name = next(name for name, (number, *_) in _messages.OPERATIONS.items() if number == operation)
                if name == "HELLO":
                    self.hellos += 1
                    respond(_messages.WELCOME, version=1, features=FEATURES, max_request=9999)
                elif name == "WATCH":
                    self.watches += 1
                    respond(_messages.WATCH_EVENT, kind=_events.PAGE, heartbeat=60_000)
                    while True:
                        time.sleep(0.01)
                        respond(_messages.WATCH_EVENT, kind=_events.CHANGE)
                else:
                    respond(_messages.PONG if name == "PING" else _messages.NOTHING)


class Threads(unittest.TestCase):
    def connect(self, addresses):
        client = Client(addresses, timeout=WAIT)
        self.addCleanup(client.close)
        return client

    def wait(self, result):
        return result

    def watch(self, client):
        return client.watch(**TOP).__next__

    def test_reads_use_a_current_node_if_there_is_one(self):
        a, b = ScriptedNode(self, 1, "node_behind"), ScriptedNode(self, 2)
        client = self.connect([a.address, b.address])

        def readers():
            for node in client._shared.cluster.nodes:
                node._checked = node._checked and node._checked - 60
            return set(self.wait(client.pipeline([READ] * 40)))

        self.assertEqual(readers(), {2})
        a.code, b.code = "", "node_behind"
        self.assertEqual(readers(), {1})
        a.code = "node_behind"
        self.assertIn(readers(), ({1}, {2}, {1, 2}))
        b.code = ""
        self.assertEqual(readers(), {2})

    @mock.patch("kamaitachi._watch.CHECK_EVERY", 0.01)
    def test_a_watch_stays_until_another_node_is_current(self):
        a, b = ScriptedNode(self, 1), ScriptedNode(self, 2, "node_behind")
        read = self.watch(self.connect([a.address, b.address]))
        self.assertIsNone(read().stale)
        for a.code in ("feed_stopped", "", "node_behind"):
            event = read()
            self.assertEqual((event.index, event.changes, event.stale.code if event.stale else ""), (1, (), a.code))
        self.assertEqual(event.stale.since.timestamp(), 1000)

        def catch_up():
            await_true(lambda: b.hellos > 4)
            b.code = ""

        threading.Thread(target=catch_up).start()
        event = read()
        self.assertEqual((event.index, event.stale, a.watches, b.watches), (2, None, 1, 1))

    @mock.patch("kamaitachi._watch.SILENCE", 0.5)
    @mock.patch("kamaitachi._watch._GRACE", 0.1)
    def test_a_silent_or_lost_connection_is_reported(self):
        node = Node("limits.watch_heartbeat=100ms").await_ready()
        self.addCleanup(node.stop)
        self.addCleanup(node.process.kill)
        client, began = self.connect(node.native), int(time.time())
        self.wait(put(client, a=1))
        read = self.watch(client)
        self.assertIsNone(read().stale)
        node.process.send_signal(signal.SIGSTOP)
        event = read()
        self.assertEqual((event.stale.code, event.changes, event.page["subject"]), ("disconnected", (), ["a"]))
        self.assertTrue(began <= event.stale.since.timestamp() <= time.time())
        node.process.send_signal(signal.SIGCONT)
        self.assertIsNone(read().stale)
        hasty = self.watch(client.with_options(timeout=2))
        hasty()
        node.process.kill()
        self.assertEqual(hasty().stale.code, "disconnected")
        self.assertRaises(UnreachableError, hasty)


class Tasks(Threads):
    def connect(self, addresses):
        self.loop, client = asyncio.new_event_loop(), AsyncClient(addresses, timeout=WAIT)
        self.addCleanup(self.loop.close)
        self.addCleanup(lambda: self.wait(client.close()))
        return client

    def wait(self, result):
        return self.loop.run_until_complete(result)

    def watch(self, client):
        events = client.watch(**TOP)
        self.addCleanup(lambda: self.wait(events.aclose()))
        return lambda: self.wait(events.__anext__())
