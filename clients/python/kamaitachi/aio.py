"""The client for asyncio."""

from __future__ import annotations

import asyncio
import time
from collections import deque
from dataclasses import replace
from math import inf
from typing import (
    TYPE_CHECKING,
    Any,
    AsyncGenerator,
    Awaitable,
    Callable,
    Deque,
    Dict,
    Generator,
    Iterable,
    List,
    Optional,
    Tuple,
    TypeVar,
    Union,
    cast,
    overload,
)

from . import _formulas, _messages, _panels, _settings, _watch_task
from . import _undo as undo
from . import _writes as writes
from . import request as queries
from ._calls import PING, Attempt, Call, Patience, Request
from ._cluster import Node
from ._common import Common, Settings, Shared, Window, unreachable
from ._events import WatchEvent
from ._methods import method
from ._notices import warn
from ._panel_table import Panel
from ._session import Demands, Identity, Reply, Session, milliseconds
from ._socket import SILENCE
from ._watch import Follower, Watching
from .errors import ClosedError, ConnectionLostError, DeadlineError, Error, OverloadedError, ProtocolError, UnreachableError
from .table import Table

if TYPE_CHECKING:
    from typing_extensions import Concatenate, ParamSpec

    P = ParamSpec("P")
T = TypeVar("T")

_CHUNK = 1 << 18


class _Connection:
    """A greeted connection to a node, which any number of tasks share."""

    def __init__(self, identity: Identity) -> None:
        self._session = Session(identity)
        self._pending: Dict[int, asyncio.Future[Reply]] = {}
        self._fault: Optional[Error] = None
        self._heard = 0.0  # when the node last sent anything
        self._silent = False  # it has answered nothing for long: new requests take another connection

    async def open(self, node: Node, settings: Settings) -> None:
        """Connects and greets."""
        name = (settings.server_name or node.host) if settings.tls else None
        streams = await asyncio.open_connection(node.host, node.port, ssl=settings.tls, server_hostname=name)
        self._reader, self._writer = streams
        try:
            self._writer.write(self._session.hello())
            replies: List[Reply] = []
            while not replies:
                data = await self._reader.read(_CHUNK)
                if not data:
                    raise ConnectionError("the server closed the connection before responding to HELLO")
                replies = self._session.receive(data)
            self._session.greeted(replies[0])
        except BaseException:
            self._writer.close()
            raise
        self.welcome = self._session.welcome
        self._room = asyncio.Semaphore(max(1, self.welcome["max_in_flight"]))
        self._task = asyncio.ensure_future(self._read())

    @property
    def in_flight(self) -> int:
        """How many requests wait for their replies."""
        return len(self._pending)

    @property
    def usable(self) -> bool:
        """Whether new requests may be sent: the connection is there, and its node answers."""
        return self._fault is None and not self._silent

    async def ask(self, operation: int, payload: bytes, demands: Demands, until: float, replies: int) -> Reply:
        """Sends a request and returns its reply."""
        async with self._room:
            return await self._ask(operation, payload, demands, until, replies)

    async def _ask(self, operation: int, payload: bytes, demands: Demands, until: float, replies: int) -> Reply:
        left = until - time.monotonic()
        try:
            if self._fault is not None:
                raise ConnectionLostError(self._fault.message)
            if left <= 0:
                raise DeadlineError("timed out waiting to send: too many requests in flight")
            frame = self._session.request(operation, payload, milliseconds(None if left == inf else left), demands, replies)
        except Error as fault:
            fault.unsent = True
            raise
        loop = asyncio.get_running_loop()
        reply: asyncio.Future[Reply] = loop.create_future()
        self._pending[self._session.last] = reply
        self._writer.write(frame)  # callers wait for replies, so what is buffered here is bounded by them
        timer = None if left == inf else loop.call_later(left, _fail, reply, DeadlineError("timed out waiting for a response"))
        began = time.monotonic()
        try:
            return await reply
        except DeadlineError:
            self._silent = self._silent or time.monotonic() - max(began, self._heard) > SILENCE
            raise
        finally:
            if timer is not None:
                timer.cancel()
            if self._silent and all(waits.done() for waits in self._pending.values()):
                self.close(ConnectionLostError("the node does not respond"))

    async def _read(self) -> None:
        try:
            while data := await self._reader.read(_CHUNK):
                self._heard = time.monotonic()
                for reply in self._session.receive(data):
                    self._deliver(reply)
            self.close(ConnectionLostError("the node closed the connection"))
        except Exception as error:  # whatever it is, nobody reads any more
            self.close(ConnectionLostError(str(error)))

    def _deliver(self, reply: Reply) -> None:
        waits = self._pending.pop(reply.id, None)
        if waits is None:
            if reply.id == 0 and reply.code:
                reply.decode(_messages.ERROR)  # which raises why the node closes the connection
            raise ProtocolError(f"response to request {reply.id}, which is not in flight")
        if not waits.done():
            waits.set_result(reply)

    def close(self, fault: Error) -> None:
        """Ends the connection and all its requests."""
        if self._fault is not None:
            return
        self._fault = fault
        for waits in self._pending.values():
            _fail(waits, type(fault)(fault.message))
        self._pending.clear()
        self._writer.close()

    async def closed(self) -> None:
        """Waits until a connection that was closed has ended."""
        self._task.cancel()
        await asyncio.gather(self._task, self._writer.wait_closed(), return_exceptions=True)


def _fail(waits: asyncio.Future[Reply], fault: Error) -> None:
    if not waits.done():
        waits.set_exception(fault)


class _Pool(Shared):
    """The connections of a client. They belong to the event loop that runs when they are made."""

    _loop: Optional[asyncio.AbstractEventLoop] = None

    def start(self) -> None:
        super().start()
        self._dialing: Dict[Node, List[asyncio.Future[_Connection]]] = {}

    async def take(self, node: Node, until: float) -> _Connection:
        """Returns the least busy connection to a node, a new one where all are busy and more are allowed."""
        if self._closed:
            raise ClosedError("the client is closed")
        node.connections = [c for c in node.connections if c.usable]
        best: Optional[_Connection] = min(node.connections, key=lambda c: c.in_flight, default=None)
        dialing = self._dialing.setdefault(node, [])
        more = self.may_dial(node, len(dialing))
        if best is not None and (best.in_flight == 0 or not more):
            return best
        if more:
            dial = asyncio.ensure_future(self._dial(node))
            dialing.append(dial)
            dial.add_done_callback(dialing.remove)
            dial.add_done_callback(lambda done: done.cancelled() or done.exception())  # perhaps nobody waits any more
        done, _ = await asyncio.wait(dialing[-1:], timeout=None if until == inf else until - time.monotonic())
        if not done:
            raise UnreachableError("timed out waiting for a connection")
        return done.pop().result()

    async def _dial(self, node: Node) -> _Connection:
        connection = _Connection(self.identity)
        try:
            await asyncio.wait_for(connection.open(node, self.settings), self.settings.connect_timeout)
        except (OSError, asyncio.TimeoutError) as error:
            node.away()
            if isinstance(error, UnreachableError):
                raise
            raise unreachable(error if isinstance(error, OSError) else TimeoutError("HELLO timed out")) from None
        self.greeted(node, connection.welcome)
        node.connections.append(connection)
        if self._closed:
            connection.close(ClosedError("the client is closed"))
        return connection

    def enter(self) -> None:
        """Forgets connections of an event loop that has ended."""
        loop = asyncio.get_running_loop()
        if self._loop is not loop:
            if self._loop is not None:
                self.start()
            self._loop = loop

    async def close(self) -> None:
        """Ends all connections."""
        self._closed = True
        self.end_watches()
        for node in self.cluster.all():
            for connection in node.connections:
                connection.close(ClosedError("the client is closed"))
                await connection.closed()
            node.connections = []


@overload
def _method(build: Callable[P, Request[T]], run: str = ...) -> Callable[Concatenate[AsyncClient, P], Awaitable[T]]: ...
@overload
def _method(build: Callable[P, Generator[Any, Any, T]]) -> Callable[Concatenate[AsyncClient, P], Awaitable[T]]: ...
def _method(build: Any, run: str = "_run") -> Any:
    return method(build, run, awaited=True)


def _batched(build: Callable[P, Request[T]]) -> Callable[Concatenate[AsyncClient, P], AsyncGenerator[T, None]]:
    return method(build, "_batches", awaited=False, form="AsyncGenerator[{}, None]")  # type: ignore[no-any-return]


class AsyncClient(Common, Watching[AsyncGenerator[WatchEvent, None]]):
    """As Client, with the same methods, which are awaited: ``await client.snapshot(...)``. Tasks may share it."""

    _opens = _Pool

    async def close(self) -> None:
        """Ends all connections, those of with_options too. Calls in flight fail."""
        await self._shared.close()

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def pipeline(self, requests: Iterable[Request[T]]) -> List[T]:
        """Sends many requests of kamaitachi.request without waiting for each answer, and returns the results in
        order. The first error is raised."""
        results: List[T] = []
        tasks: Deque[Tuple[Request[T], asyncio.Future[T]]] = deque()
        window, hasty = Window(), replace(self._patience, for_room=False)

        async def finish() -> None:
            request, task = tasks.popleft()
            try:
                result = await task
                window.answered()
            except OverloadedError:
                window.refused()
                result = await self._ask(request, self._patience)
            results.append(await self._complete(request, result))

        try:
            for request in requests:
                while len(tasks) >= window.size:
                    await finish()
                tasks.append((request, asyncio.ensure_future(self._ask(request, hasty))))
            while tasks:
                await finish()
        finally:
            for _, task in tasks:
                task.cancel()
        return results

    async def _batches(self, request: Request[Panel], whole: bool = False) -> AsyncGenerator[Panel, None]:
        if request.complete:  # see in_market
            request = await self._run(request)
        batches = _panels.Stream(request, self._shared, self._patience, self._demands, whole).async_batches()
        try:
            async for batch in batches:
                yield batch
        finally:
            await batches.aclose()

    async def _panel(self, request: Request[Panel]) -> Panel:
        [whole] = [panel async for panel in self._batches(request, whole=True)]
        return whole

    def _watch(self, query: Request[Table]) -> AsyncGenerator[WatchEvent, None]:
        return _watch_task.events(Follower(query, self._shared, self._patience, self._demands), self._shared, self._shared.enter)

    async def _ask(self, request: Request[T], patience: Patience) -> T:
        """Carries out a request, after as many tries as it takes."""
        self._shared.enter()
        call: Call[T] = self._shared.call(request, patience, self._demands)
        steps = call.steps()
        step: Union[Attempt, float] = next(steps)
        try:
            while True:
                try:
                    reply = await self._carry_out(step, call)
                except Error as fault:
                    step = steps.throw(fault)
                else:
                    step = steps.send(reply)
        except StopIteration as end:
            result: T = end.value
            return result

    async def _carry_out(self, step: Union[Attempt, float], call: Call[Any]) -> Optional[Reply]:
        if not isinstance(step, Attempt):
            await asyncio.sleep(step)
            return None
        try:
            connection: _Connection = await self._shared.take(step.node, step.until)
            if step.ping:
                return await connection.ask(*PING, step.until, 1)
            call.require(connection.welcome["features"])
            payload = call.payload()
        except Error as fault:
            fault.unsent = True
            raise
        return await connection.ask(call.number, payload, call.demands, step.until, call.request.replies)

    async def _complete(self, request: Request[T], first: T) -> T:
        """Returns the whole result of a request, given its first page."""
        result = first if request.complete is None else cast(T, await self._run(request.complete(first)))
        warn(result)
        return result

    async def _run(self, what: Any) -> Any:
        """Carries out a request, or all that a question or a write needs."""
        if isinstance(what, Request):
            return await self._complete(what, await self._ask(what, self._patience))
        try:
            request = next(what)
            while True:
                try:
                    result = await self._ask(request, self._patience)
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
