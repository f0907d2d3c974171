"""Ctrl-C at any moment of a call leaves the client fit for the next one, in this thread and in others."""

import itertools
import sys
import threading
import unittest
import warnings
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable

from kamaitachi import Client

from .node import filings
from .test_connections import largest


def interrupted(point: int, call: Callable[[], Any]) -> bool:
    """Interrupts a call at one of the points where Python runs signal handlers: where a function begins, and after
    one of C returns. It reports whether the call had that many."""
    points = itertools.count()

    def watch(_frame: Any, event: str, _argument: Any) -> None:
        if event in ("call", "c_return") and next(points) == point:
            raise KeyboardInterrupt

    try:
        sys.setprofile(watch)
        call()
        sys.setprofile(None)
    except KeyboardInterrupt:
        pass
    finally:
        sys.setprofile(None)
    return next(points) > point


class Interrupts(unittest.TestCase):
    def setUp(self) -> None:
        warnings.simplefilter("ignore", ResourceWarning)  # of a socket whose making was interrupted
        self.addCleanup(setattr, sys, "unraisablehook", sys.unraisablehook)
        sys.unraisablehook = lambda _: None  # Python drops an interrupt of a generator that is being collected
        self.other = ThreadPoolExecutor(1)
        self.addCleanup(self.other.shutdown, wait=False)
        with self.connect() as client:
            self.want = [largest(client, place) for place in range(3)]

    def connect(self) -> Client:
        """Returns a client with one connection, so that no second one hides that it is stuck."""
        return Client(filings().native, connections=1, retries=100)

    def assert_fit(self, client: Client, point: int) -> None:
        self.assertEqual(self.other.submit(largest, client, 1).result(30), self.want[1], f"after point {point}")
        self.assertEqual(largest(client, 2), self.want[2], f"after point {point}")

    def test_of_the_call_that_connects(self) -> None:
        for point in itertools.count():
            client = self.connect()
            if not interrupted(point, client.ping):
                break
            self.assert_fit(client, point)
            client.close()
        client.close()
        self.assertGreater(point, 100)

    def test_of_a_call_over_an_open_connection(self) -> None:
        client = self.connect()
        self.assert_fit(client, -1)
        for point in itertools.count():
            if not interrupted(point, lambda: largest(client, 0)):
                break
            self.assert_fit(client, point)
        client.close()
        self.assertGreater(point, 100)

    def test_while_another_thread_uses_the_connection(self) -> None:
        client, over = self.connect(), threading.Event()
        self.addCleanup(over.set)

        def ask() -> None:
            # An interrupt may end the connection, and the requests of others on it are sent again.
            while not over.is_set():
                self.assertEqual(largest(client, 1), self.want[1])

        asking = self.other.submit(ask)
        for point in itertools.count():
            self.assertEqual(largest(client, 2), self.want[2], f"before point {point}")
            if not interrupted(point, client.ping):
                break
        over.set()
        asking.result(30)
        client.close()
        self.assertGreater(point, 50)
