"""A watch from its first page to its end, at one node after another, without sockets of its own.

Follower.steps is a generator like Call.steps. A thread or a task runs its steps, and so keeps reading while the
consumer is busy. The follower holds only the newest page, which the consumer compares with the one that it took last.
"""

from __future__ import annotations

import inspect
import math
import time
from dataclasses import replace
from datetime import datetime, timezone
from typing import Any, Callable, Generator, Generic, List, NamedTuple, NoReturn, Optional, Tuple, TypeVar, Union

from . import _answers as answers
from . import request as queries
from ._asked import Names
from ._calls import Attempt, Call, Patience, Request
from ._cluster import CHECK_EVERY, Node
from ._columns import Column
from ._common import Shared, unreachable
from ._events import Fields, Page, WatchEvent, applied, difference
from ._formulas import overrides
from ._messages import OPERATIONS, WATCH_EVENT
from ._msgpack import pack
from ._notices import Staleness
from ._pages import MAX_PAGE
from ._session import Demands, Reply, Session, milliseconds
from ._socket import SILENCE, Late
from .errors import (
    ConnectionLostError,
    DeadlineError,
    Error,
    OverloadedError,
    ProtocolError,
    UnavailableError,
    UnreachableError,
    UnsupportedError,
)
from .table import Table

T = TypeVar("T")

_RESUME_PAUSE = 0.05  # seconds
_GRACE = 3.0  # seconds until a lost connection is reported, so that a quick failover shows nothing
_CHECK_TIMEOUT = 2.0  # seconds
_NODE_FAULTS = (UnreachableError, UnavailableError, OverloadedError, DeadlineError)
_HEAD_COLUMNS = ("report_date", "report_type", "declare_date", "period", "year")


class Exchange(NamedTuple):
    """Send data, which may be empty, and return the next bytes that arrive until a time of time.monotonic."""

    data: bytes
    until: float


class Aside(NamedTuple):
    """Carry out a step on a second connection, and keep the first."""

    step: Union[Attempt, Exchange, float]


#: An Attempt replaces the connection by one to its node, and a number is a pause. A step may fail with OSError or Late.
Step = Union[Attempt, Exchange, Aside, float]
Steps = Generator[Step, bytes, T]


class Subscriber:
    """A request with many responses, on a connection of its own."""

    def __init__(self, request: Request[Any], shared: Shared) -> None:
        self._request, self._shared = request, shared
        self._replies: List[Reply] = []  # received, newest first

    def _subscribe(self, patience: Patience, demands: Demands) -> Steps[Any]:
        """Returns the first event of some node, and its index. The request is routed and retried like a read."""
        call = self._shared.call(self._request, patience, demands)
        attempts = call.steps()
        step = next(attempts)
        while True:
            reply: Optional[Reply] = None
            fault: Optional[Error] = None
            try:
                if isinstance(step, Attempt):
                    reply = yield from self._attempt(step, call)
                else:
                    yield step
            except Error as error:
                fault = error
            try:
                step = attempts.send(reply) if fault is None else attempts.throw(fault)
            except StopIteration as end:
                return end.value

    def _attempt(self, attempt: Attempt, call: Call[Any]) -> Steps[Reply]:
        """Connects to a node, and returns its first response to the request."""
        self._node, self._session, self._replies = attempt.node, Session(self._shared.identity), []
        greeted_by = min(attempt.until, time.monotonic() + self._shared.settings.connect_timeout)
        try:
            try:
                yield Attempt(attempt.node, greeted_by)
                self._session.greeted((yield from self._receive(self._session.hello(), math.inf, greeted_by)))
            except (OSError, Late) as error:
                attempt.node.away()
                if isinstance(error, UnreachableError):
                    raise
                raise unreachable(error if isinstance(error, OSError) else TimeoutError("HELLO timed out")) from None
            self._shared.greeted(attempt.node, self._session.welcome)
            call.require(self._session.welcome["features"])
        except Error as fault:
            fault.unsent = True
            raise
        return (yield from self._ask(attempt, call))

    def _ask(self, attempt: Attempt, call: Call[Any]) -> Steps[Reply]:
        """Sends the request, and returns its first response."""
        try:
            left = None if call.until == math.inf else call.until - time.monotonic()
            frame = self._session.request(call.number, call.payload(), milliseconds(left), call.demands)
        except Error as fault:
            fault.unsent = True
            raise
        return (yield from self._receive(frame, math.inf, attempt.until))

    def _receive(self, data: bytes, silence: float, until: float) -> Steps[Reply]:
        """Sends data and returns the next response, unless the node is silent for too long or time runs out."""
        while not self._replies:
            try:
                received = yield Exchange(data, min(until, time.monotonic() + silence))
            except Late:
                raise DeadlineError("timed out waiting for a response") from None
            except OSError as error:
                raise ConnectionLostError(str(error) or type(error).__name__) from None
            if not received:
                raise ConnectionLostError("the node closed the connection")
            self._replies, data = self._session.receive(received)[::-1], b""
        return self._replies.pop()


class Follower(Subscriber):
    """The state of a watch. One thread may run steps while another one calls take."""

    def __init__(self, query: Request[Table], shared: Shared, patience: Patience, demands: Demands) -> None:
        number, message, _ = OPERATIONS[query.operation]
        fields = {"operation": number, "query": pack(message.write({**(query.fields or {}), "notices": 0}))}
        super().__init__(Request("WATCH", fields, lambda event, index: (event, index), needs="watch"), shared)
        self._read, self._patience, self._demands = query.read, patience, demands
        self._page: Optional[Page] = None
        self._taken: Optional[Page] = None
        self._index = 0  # the highest at which the page is known to be valid
        self._heard = 0.0  # the time of the last event, in time.time
        self._lost: Optional[Tuple[float, Page]] = None  # while it resumes: when to report that, and the page that does
        self._next_check = 0.0  # for a current node
        #: Why the watch has ended.
        self.error: Optional[BaseException] = None

    def take(self) -> Optional[WatchEvent]:
        """Returns all changes since the last event, or None. After the last event it raises the error."""
        error, lost, page, old = self.error, self._lost, self._page, self._taken
        if lost is not None and error is None and time.monotonic() >= lost[0]:
            page = lost[1]
        elif lost is not None and old == lost[1]:
            page = old  # an error does not make the page current again
        if page is not None and page is not old and page != old:
            self._taken = page
            return difference(old, page, self._read)
        if error is not None:
            raise error
        return None

    def due_in(self) -> Optional[float]:
        """Returns the seconds after which take has an event even if nothing changes; None = never."""
        lost = self._lost
        return None if lost is None or lost[1] == self._taken else max(0.0, lost[0] - time.monotonic())

    def _disconnected(self) -> None:
        """Prepares the report of a lost connection."""
        assert self._page is not None
        since = datetime.fromtimestamp(int(self._heard), timezone.utc)
        if self._page.stale is not None:
            since = min(since, self._page.stale.since)
        stale = Staleness("disconnected", since, f"the connection to {self._node.address} is silent or lost")
        self._lost = (time.monotonic() + _GRACE, replace(self._page, stale=stale))

    def steps(self, changed: Callable[[], None]) -> Steps[NoReturn]:
        """Follows the query, and calls changed for each new page. It ends only with an error."""
        event, index = yield from self._subscribe(self._patience, self._demands)
        while True:
            try:
                yield from self._follow(event, index, changed)
            except Error as fault:
                fault.operation, fault.address = "WATCH", self._node.address
                if not isinstance(fault, _NODE_FAULTS):
                    raise
                if isinstance(fault, DeadlineError):
                    self._node.silent()
                else:
                    self._node.away()
            self._disconnected()
            changed()
            event, index = yield from self._resume()

    def _follow(self, event: Fields, index: int, changed: Callable[[], None]) -> Steps[None]:
        """Applies the events of one node, beginning with its page. It returns if the node is behind and another node is current."""
        patience, page = event["heartbeat"] / 1000 + SILENCE, None
        while True:
            if index < self._index:
                raise ProtocolError(f"watch event at index {index} after index {self._index}")
            page = applied(page, event, index)
            if page is not self._page:
                self._page = page
                self._lost = None
                changed()
            self._index, self._heard = index, time.time()
            if page.stale is not None and page.stale.code == "node_behind" and (yield from self._finds_current()):
                self._node.reported(True)
                return
            reply = yield from self._receive(b"", patience, math.inf)
            event, index = reply.decode(WATCH_EVENT), reply.applied

    def _finds_current(self) -> Steps[bool]:
        """Reports whether another node is current, if a check is due."""
        if time.monotonic() < self._next_check:
            return False
        found = False
        for node in self._shared.cluster.nodes:
            if node is not self._node and not found:
                found = yield from self._is_current(node)
        yield Aside(0.0)  # closes the second connection
        self._next_check = time.monotonic() + CHECK_EVERY
        return found

    def _is_current(self, node: Node) -> Steps[bool]:
        session, until = Session(self._shared.identity), time.monotonic() + _CHECK_TIMEOUT
        try:
            yield Aside(Attempt(node, until))
            data = session.hello()
            while received := (yield Aside(Exchange(data, until))):
                data = b""
                if replies := session.receive(received):
                    session.greeted(replies[0])
                    self._shared.greeted(node, session.welcome)
                    return not node.behind
        except (OSError, Late, Error):
            node.silent()
        return False

    def _resume(self) -> Steps[Any]:
        """Subscribes again, never at a lower index. Unlike a read it outlasts a restart of all nodes, within the timeout."""
        timeout = self._patience.timeout
        until = math.inf if timeout is None else time.monotonic() + timeout
        while True:
            yield _RESUME_PAUSE
            left = None if timeout is None else max(until - time.monotonic(), _RESUME_PAUSE)
            try:
                return (yield from self._subscribe(replace(self._patience, timeout=left), Demands(self._index, any_age=True)))
            except (*_NODE_FAULTS, UnsupportedError) as fault:  # an upgraded node may come back
                if time.monotonic() + _RESUME_PAUSE >= until:
                    error = UnreachableError(f"no node resumed the watch within {timeout} s; the last attempt: {fault.message}")
                    error.operation, error.address = "WATCH", fault.address
                    raise error from fault


class Watching(Generic[T]):
    """The methods of both clients that start a watch. T is their iterator of events."""

    def _watch(self, query: Request[Table]) -> T:
        raise NotImplementedError

    def watch(self, where: str = "", **arguments: Any) -> T:
        """Follows a screen at the newest moment, and yields a WatchEvent for each change (docs/reference/watches.md). It takes the
        arguments of screen, except ``at`` and ``known_at``; a page has at most 10,000 rows.

        The first event has the whole page. A loop that is slow gets one event for all changes in the meantime. If the node fails,
        the watch resumes on another one, never at a lower index; it raises UnreachableError if none serves it within ``timeout``.
        It also leaves a node that is behind for a current one. While the page may be out of date, events have ``stale``.
        Each watch has a connection of its own, until its iterator is closed or dropped.
        """
        return self._watch(_unpaged(queries.screen(where, **_one_page(arguments))))

    def watch_saved(self, name: str, *, offset: Optional[int] = None, limit: Optional[int] = None, **replaced: Any) -> T:
        """Follows a saved screen as watch does, also when it is saved again. The arguments that are given override its own:
        also ``params``, ``sort``, ``topic`` and ``subjects``. It takes ``filters`` and ``select`` as run_saved does."""

        def read(page: Fields, index: int) -> Table:
            return answers.screen(any(row["group"] for row in page["rows"]), offset or 0)(page, index)

        _one_page({"limit": limit})
        fields = {"saved": name, "offset": 0 if offset is None else offset or -1, "limit": limit, **overrides(**replaced)}
        return self._watch(Request("SCREEN", fields, read))

    def watch_snapshot(self, ids: Names, **arguments: Any) -> T:
        """Follows a ranking as watch does. It takes the arguments of snapshot, except ``at`` and ``known_at``."""
        snapshot = inspect.unwrap(queries.snapshot)  # a watch is one request, so it cannot ask for the market zone first
        return self._watch(replace(_unpaged(snapshot(ids, **_one_page(arguments))), read=_ranking))


def _one_page(arguments: Fields) -> Fields:
    """Returns the arguments of a query, after checking that it can be watched."""
    for name in ("at", "known_at"):
        if arguments.get(name) is not None:
            raise ValueError(f"{name} is given, but a watch follows the newest data")
    if (arguments.get("limit") or 0) > MAX_PAGE:
        raise ValueError(f"limit is {arguments['limit']}: a watch has at most {MAX_PAGE} rows")
    return arguments


def _unpaged(query: Request[Table]) -> Request[Table]:
    """Replaces the request for the first page of all rows by one for all rows, which a node rejects if they do not fit."""
    if query.complete is None or query.fields is None:
        return query
    if "ranking" in query.fields:
        return replace(query, fields={**query.fields, "ranking": {**query.fields["ranking"], "limit": -1}})
    return replace(query, fields={**query.fields, "limit": -1})


def _ranking(page: Fields, index: int) -> Table:
    """Reads the page of a ranking as a table with the columns of a snapshot."""
    columns = answers.screen(False)(page, index)._columns
    columns["year"] = Column("whole", [int(year) for year in columns["year"].items])
    table = Table({**{name: columns[name] for name in ("subject", "name", *_HEAD_COLUMNS)}, **columns}, len(page["rows"]))
    table.applied = index
    return table
