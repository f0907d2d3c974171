"""Runs a watch of Client on a thread."""

from __future__ import annotations

import contextlib
import queue
import socket
import threading
import time
from typing import Generator, Optional

from ._calls import Attempt
from ._common import Settings, Shared
from ._events import WatchEvent
from ._socket import Late, _Plain, _Secure
from ._watch import Aside, Exchange, Follower, Step
from .errors import ClosedError


class Link:
    """The connection of a watch or a panel."""

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._lock = threading.Lock()  # of _way, which only the thread replaces
        self._way: Optional[_Plain] = None
        self._second: Optional[Link] = None

    def carry_out(self, step: Step) -> bytes:
        if isinstance(step, Aside):
            self._second = self._second or Link(self._settings)
            return self._second.carry_out(step.step)
        if isinstance(step, Exchange):
            assert self._way is not None
            if step.data:
                self._way.send(step.data, step.until)
            return self._way.receive(step.until)
        self.replace(None)
        if not isinstance(step, Attempt):
            time.sleep(step)
            return b""
        sock = socket.create_connection((step.node.host, step.node.port), max(0.001, step.until - time.monotonic()))
        self.replace(_Plain(sock))
        if self._settings.tls:
            self._way = _Secure(sock, self._settings.tls, self._settings.server_name or step.node.host, step.until)
        return b""

    def replace(self, way: Optional[_Plain]) -> None:
        if self._second is not None:
            self._second.replace(None)
        with self._lock:
            if self._way is not None:
                self._way.sock.close()
            self._way = way


class _Reader(Link):
    """Runs the steps of a follower until it is stopped."""

    def __init__(self, follower: Follower, shared: Shared) -> None:
        super().__init__(shared.settings)
        self._follower = follower
        self._stopped = False
        #: Has an item when there may be an event. Unlike threading.Event, it survives KeyboardInterrupt.
        self.alarm: queue.SimpleQueue[None] = queue.SimpleQueue()

    def _wake(self) -> None:
        if self.alarm.empty():
            self.alarm.put(None)

    def run(self) -> None:
        """Is the body of the thread."""
        steps = self._follower.steps(self._wake)
        try:
            step = next(steps)
            while not self._stopped:
                try:
                    received = self.carry_out(step)
                except (OSError, Late) as error:
                    step = steps.throw(error)
                else:
                    step = steps.send(received)
        except Exception as error:  # the consumer raises it
            self._follower.error = self._follower.error or error
        finally:
            self.replace(None)
            self._wake()

    def stop(self) -> None:
        """Ends the watch with ClosedError. The thread ends soon afterwards."""
        self._follower.error = self._follower.error or ClosedError("the client is closed")
        self._stopped = True
        with self._lock, contextlib.suppress(OSError):  # the node may have closed it already
            if self._way is not None:
                self._way.sock.shutdown(socket.SHUT_RDWR)
        self._wake()


def events(follower: Follower, shared: Shared) -> Generator[WatchEvent, None, None]:
    """Yields the events of a watch."""
    reader, watches = _Reader(follower, shared), shared.watches
    thread = threading.Thread(target=reader.run, name="kamaitachi watch", daemon=True)
    try:
        watches.add(reader.stop)
        if shared.closed:
            reader.stop()
        thread.start()
        while True:
            if (event := follower.take()) is not None:
                yield event
            elif shared.watches is not watches:
                raise ClosedError("the watch belongs to the parent process")
            else:
                with contextlib.suppress(queue.Empty):
                    reader.alarm.get(timeout=follower.due_in())
    finally:
        watches.discard(reader.stop)
        if shared.watches is watches:  # a forked process must not shut down its parent's socket
            reader.stop()
