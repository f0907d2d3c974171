"""Runs a watch of AsyncClient as a task."""

from __future__ import annotations

import asyncio
import time
from math import inf
from typing import AsyncGenerator, Awaitable, Callable, Optional, TypeVar

from ._calls import Attempt
from ._common import Settings, Shared
from ._events import WatchEvent
from ._socket import Late
from ._watch import Aside, Exchange, Follower, Step
from .errors import ClosedError

T = TypeVar("T")

_CHUNK = 1 << 18


async def _by(until: float, work: Awaitable[T]) -> T:
    """Returns the result of work, or raises Late. Unlike wait_for before Python 3.12, it never swallows a cancellation."""
    task = asyncio.ensure_future(work)
    task.add_done_callback(lambda done: done.cancelled() or done.exception())  # perhaps nobody waits any more
    try:
        done, _ = await asyncio.wait([task], timeout=None if until == inf else until - time.monotonic())
    finally:
        task.cancel()
    if not done:
        raise Late("no response")
    return task.result()


class Link:
    """The connection of a watch or a panel."""

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._stream: asyncio.StreamReader
        self._writer: Optional[asyncio.StreamWriter] = None
        self._second: Optional[Link] = None

    async def run(self, follower: Follower, wake: Callable[[], None]) -> None:
        """Runs the steps of a follower until it is cancelled."""
        steps = follower.steps(wake)
        try:
            step = next(steps)
            while True:
                try:
                    received = await self.carry_out(step)
                except (OSError, Late) as error:
                    step = steps.throw(error)
                else:
                    step = steps.send(received)
        except Exception as error:  # the consumer raises it
            follower.error = error
            wake()
        finally:
            self.disconnect()

    async def carry_out(self, step: Step) -> bytes:
        if isinstance(step, Aside):
            self._second = self._second or Link(self._settings)
            return await self._second.carry_out(step.step)
        if isinstance(step, Exchange):
            assert self._writer is not None
            if step.data:
                self._writer.write(step.data)
            return await _by(step.until, self._stream.read(_CHUNK))
        self.disconnect()
        if isinstance(step, Attempt):
            node, tls = step.node, self._settings.tls
            name = (self._settings.server_name or node.host) if tls else None
            self._stream, self._writer = await _by(step.until, asyncio.open_connection(node.host, node.port, ssl=tls, server_hostname=name))
        else:
            await asyncio.sleep(step)
        return b""

    def disconnect(self) -> None:
        if self._second is not None:
            self._second.disconnect()
        if self._writer is not None:
            self._writer.transport.abort()  # a node that hangs would not complete the shutdown of TLS
            self._writer = None


async def events(follower: Follower, shared: Shared, enter: Callable[[], None]) -> AsyncGenerator[WatchEvent, None]:
    """Yields the events of a watch. enter binds the client to the running event loop."""
    enter()
    changed, watches = asyncio.Event(), shared.watches
    task = asyncio.ensure_future(Link(shared.settings).run(follower, changed.set))

    def stop() -> None:
        follower.error = follower.error or ClosedError("the client is closed")
        task.cancel()
        changed.set()

    try:
        watches.add(stop)
        if shared.closed:
            stop()
        while True:
            changed.clear()
            if (event := follower.take()) is not None:
                yield event
                continue
            if (delay := follower.due_in()) is not None:
                asyncio.get_running_loop().call_later(delay, changed.set)
            await changed.wait()
    finally:
        watches.discard(stop)
        stop()
        await asyncio.wait([task])
