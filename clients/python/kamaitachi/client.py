"""The client for programs with threads, and for those with none."""

from __future__ import annotations

import os
import threading
import time
import weakref
from collections import deque
from dataclasses import replace
from typing import (
    TYPE_CHECKING,
    Any,
    Callable,
    Deque,
    Dict,
    Generator,
    Generic,
    Iterable,
    List,
    Optional,
    Tuple,
    TypeVar,
    Union,
    cast,
    overload,
)

from . import _formulas, _panels, _settings, _watch_thread
from . import _undo as undo
from . import _writes as writes
from . import request as queries
from ._calls import PING, Attempt, Call, Patience, Request, Steps
from ._cluster import Node
from ._common import Common, Settings, Shared, Window, unreachable
from ._events import WatchEvent
from ._methods import method
from ._notices import warn
from ._panel_table import Panel
from ._session import Reply
from ._socket import Connection, Late, Pending, Sleepers
from ._watch import Follower, Watching
from .errors import ClosedError, Error, OverloadedError, UnreachableError
from .table import Table

if TYPE_CHECKING:
    from typing_extensions import Concatenate, ParamSpec

    P = ParamSpec("P")
T = TypeVar("T")


class _Pool(Shared):
    """The connections of a client."""

    def __init__(self, settings: Settings) -> None:
        super().__init__(settings)
        _pools.add(self)

    def start(self) -> None:
        super().start()
        self._lock = threading.Lock()  # of the nodes' connections, and of everything below
        self._dialing: Dict[int, Node] = {}  # by thread
        self._asleep = Sleepers()  # threads that wait for those that dial

    def forked(self) -> None:
        """Starts anew in a forked process: its parent goes on with the connections and with the identity."""
        for node in self.cluster.all():
            for connection in node.connections:
                connection.forget()
        self.start()

    def take(self, node: Node, until: float) -> Connection:
        """Returns the least busy connection to a node, a new one where all are busy and more are allowed."""
        until = min(until, time.monotonic() + self.settings.connect_timeout)
        try:
            return self._existing(node, until) or self._added(node, until)
        except BaseException:  # an interrupt may have come before or within the finally block of _added
            self._dialed()
            raise

    def _existing(self, node: Node, until: float) -> Optional[Connection]:
        """Returns the least busy connection to a node; None = this thread is to dial another one."""
        while True:
            with self._lock:
                if self._closed:
                    raise ClosedError("the client is closed")
                node.connections = [c for c in node.connections if c.usable()]
                best: Optional[Connection] = min(node.connections, key=lambda c: c.in_flight, default=None)
                more = self.may_dial(node, list(self._dialing.values()).count(node))
                if best is not None and (best.in_flight == 0 or not more):
                    return best
                if more:
                    self._dialing[threading.get_ident()] = node
                    return None
                if time.monotonic() >= until:
                    raise UnreachableError("timed out waiting for a connection")
                alarm = self._asleep.add(threading.get_ident())
            Sleepers.sleep(alarm, until)

    def _added(self, node: Node, until: float) -> Connection:
        """Returns a new connection to a node."""
        try:
            connection = self._dial(node, until)
            with self._lock:
                node.connections.append(connection)
                if self._closed:
                    connection.close()
            return connection
        finally:
            self._dialed()

    def _dialed(self) -> None:
        """Notes that this thread does not dial, and wakes those that may wait for it."""
        with self._lock:
            self._dialing.pop(threading.get_ident(), None)
            self._asleep.wake_all()

    def _dial(self, node: Node, until: float) -> Connection:
        try:
            connection = Connection(node, self.identity, self.settings.tls, self.settings.server_name, until)
        except (OSError, Late) as error:
            node.away()
            if isinstance(error, UnreachableError):
                raise
            raise unreachable(error if isinstance(error, OSError) else TimeoutError("HELLO timed out")) from None
        self.greeted(node, connection.welcome)
        return connection

    def close(self) -> None:
        """Ends all connections."""
        with self._lock:
            self._closed = True
            self._asleep.wake_all()
            for node in self.cluster.all():
                for connection in node.connections:
                    connection.close()
                node.connections = []
        self.end_watches()


_pools: weakref.WeakSet[_Pool] = weakref.WeakSet()


def _after_fork() -> None:
    for pool in list(_pools):
        pool.forked()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)


class _Flight(Generic[T]):
    """A call whose first request was sent."""

    def __init__(self, pool: _Pool, call: Call[T]) -> None:
        self._pool, self._call = pool, call
        self._steps: Steps[T] = call.steps()
        self._step: Union[Attempt, float] = next(self._steps)
        self._sent = self._begin()

    def _begin(self) -> Union[Error, Tuple[Connection, Pending], None]:
        """Begins a step: sends the request, or pauses."""
        if not isinstance(self._step, Attempt):
            time.sleep(self._step)
            return None
        try:
            connection = self._pool.take(self._step.node, self._step.until)
            if self._step.ping:
                return connection, connection.submit(*PING, self._step.until, 1)
            call = self._call
            call.require(connection.welcome["features"])
            payload = call.payload()
            return connection, connection.submit(call.number, payload, call.demands, self._step.until, call.request.replies)
        except Error as fault:
            fault.unsent = True
            return fault

    def _end(self) -> Optional[Reply]:
        """Waits for the reply of a step."""
        if isinstance(self._sent, Error):
            raise self._sent
        if self._sent is None or not isinstance(self._step, Attempt):
            return None
        connection, pending = self._sent
        return connection.wait(pending, self._step.until)

    def result(self) -> T:
        """Returns the result, after as many tries as it takes."""
        try:
            while True:
                try:
                    reply = self._end()
                except Error as fault:
                    self._step = self._steps.throw(fault)
                else:
                    self._step = self._steps.send(reply)
                self._sent = self._begin()
        except StopIteration as end:
            result: T = end.value
            return result


@overload
def _method(build: Callable[P, Request[T]], run: str = ...) -> Callable[Concatenate[Client, P], T]: ...
@overload
def _method(build: Callable[P, Generator[Any, Any, T]]) -> Callable[Concatenate[Client, P], T]: ...
def _method(build: Any, run: str = "_run") -> Any:
    return method(build, run, awaited=False)


def _batched(build: Callable[P, Request[T]]) -> Callable[Concatenate[Client, P], Generator[T, None, None]]:
    return method(build, "_batches", awaited=False, form="Generator[{}, None, None]")  # type: ignore[no-any-return]


class Client(Common, Watching[Generator[WatchEvent, None, None]]):
    __doc__ = f"""Asks the nodes of a cluster, or a gateway. Threads may share it.

    Reads go to any node, and to another one when it fails. Writes go to the master and take effect once, however
    often they are sent. Every failure is a kamaitachi.Error.

    {(Common.__doc__ or "").partition("    ")[2]}"""

    _opens = _Pool

    def close(self) -> None:
        """Ends all connections, those of with_options too. Calls in flight fail."""
        self._shared.close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def pipeline(self, requests: Iterable[Request[T]]) -> List[T]:
        """Sends many requests of kamaitachi.request without waiting for each answer, and returns the results in
        order. The first error is raised."""
        results: List[T] = []
        flights: Deque[Tuple[Request[T], _Flight[T]]] = deque()
        window, hasty = Window(), replace(self._patience, for_room=False)

        def finish() -> None:
            request, flight = flights.popleft()
            try:
                result = flight.result()
                window.answered()
            except OverloadedError:
                window.refused()
                result = self._send(request, self._patience).result()
            results.append(self._complete(request, result))

        for request in requests:
            while len(flights) >= window.size:
                finish()
            flights.append((request, self._send(request, hasty)))
        while flights:
            finish()
        return results

    def _batches(self, request: Request[Panel], whole: bool = False) -> Generator[Panel, None, None]:
        if request.complete:  # see in_market
            request = self._run(request)
        return _panels.Stream(request, self._shared, self._patience, self._demands, whole).batches()

    def _panel(self, request: Request[Panel]) -> Panel:
        [whole] = self._batches(request, whole=True)
        return whole

    def _watch(self, query: Request[Table]) -> Generator[WatchEvent, None, None]:
        return _watch_thread.events(Follower(query, self._shared, self._patience, self._demands), self._shared)

    def _send(self, request: Request[T], patience: Patience) -> _Flight[T]:
        return _Flight(self._shared, self._shared.call(request, patience, self._demands))

    def _complete(self, request: Request[T], first: T) -> T:
        """Returns the whole result of a request, given its first page."""
        result = first if request.complete is None else cast(T, self._run(request.complete(first)))
        warn(result)
        return result

    def _run(self, what: Any) -> Any:
        """Carries out a request, or all that a question or a write needs."""
        if isinstance(what, Request):
            return self._complete(what, self._send(what, self._patience).result())
        try:
            request = next(what)
            while True:
                try:
                    result = self._send(request, self._patience).result()
                except Error as fault:
                    request = what.throw(fault)
                else:
                    request = what.send(result)
        except StopIteration as end:
            return end.value

    ping = _method(queries.ping)
    snapshot = _method(queries.snapshot)
    period = _method(queries.period)
    recent = _method(queries.recent)
    select_period = _method(queries.select_period)
    screen = _method(queries.screen)
    screen_at_dates = _method(queries.screen_at_dates)
    backtest = _method(queries.backtest)
    groups = _method(queries.groups)
    panel = _method(_panels.panel, "_panel")
    panel_batches = _batched(_panels.panel)
    explain = _method(queries.explain)
    get = _method(queries.get)
    search = _method(queries.search)
    subjects = _method(queries.subjects)
    values = _method(queries.values)
    catalog = _method(queries.catalog)
    feeds = _method(queries.feeds)
    settings = _method(_settings.settings)
    expired = _method(_settings.expired)
    define = _method(_formulas.define)
    formulas = _method(_formulas.formulas)
    delete_formulas = _method(_formulas.delete_formulas)
    save_screen = _method(_formulas.save_screen)
    saved_screens = _method(_formulas.saved_screens)
    delete_screen = _method(_formulas.delete_screen)
    run_saved = _method(_formulas.run_saved)
    explain_saved = _method(_formulas.explain_saved)
    saved_returns = _method(_formulas.saved_returns)
    put = _method(writes.put)
    put_subjects = _method(writes.put_subjects)
    put_tables = _method(writes.put_tables)
    remove = _method(writes.remove)
    rename = _method(writes.rename)
    imports = _method(undo.imports)
    undo_import = _method(undo.undo_import)
