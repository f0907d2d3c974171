"""A call from its first try to its answer, without sockets and clocks of its own.

Call.steps is a generator: it yields what to do next, an Attempt or a pause in seconds, and is sent
the reply or thrown what went wrong. The clients with threads and with asyncio carry the steps out,
so that both route, retry and follow the master alike.
"""

from __future__ import annotations

import math
import random
import re
import time
from dataclasses import dataclass, field, replace
from typing import Any, Callable, Dict, Generator, Generic, List, NamedTuple, Optional, Tuple, TypeVar, Union

from ._cluster import Cluster, Node
from ._features import RELEASE_0_8
from ._fresh import without_fresh
from ._messages import OPERATIONS, PONG
from ._msgpack import pack
from ._notices import marked
from ._numbers import asking, by_number, listed
from ._session import Demands, Reply
from .errors import (
    ConnectionLostError,
    DeadlineError,
    Error,
    InternalError,
    NodeError,
    NotMasterError,
    OverloadedError,
    ProtocolError,
    UnauthenticatedError,
    UnavailableError,
    UnknownNumberError,
    UnknownOutcomeError,
    UnreachableError,
    UnsupportedError,
)

T = TypeVar("T")

_WRITES = frozenset(("PUT", "PUT_SUBJECTS", "PUT_TABLES", "REMOVE", "RENAME"))


@dataclass(frozen=True)
class Request(Generic[T]):
    """One request, and how its answer is read. The functions of kamaitachi.request make them."""

    operation: str
    fields: Optional[Dict[str, Any]]
    #: Makes the result of the answer and its applied index.
    read: Callable[[Any, int], T]
    #: The first subject, by which clients choose a node whose caches have it.
    key: str = ""
    #: How many replies answer it. Of several read gets a list of answers, each with its index in "applied".
    replies: int = 1
    #: The minimum applied index of the response.
    at_least: int = 0
    #: Fetches the remaining pages after the first result, and returns the whole. None = there is only one page.
    complete: Optional[Callable[[T], Generator[Request[Any], Any, T]]] = None
    #: The feature in _features.OPTIONAL that a node needs to decode the request. "" = none.
    needs: str = ""
    #: Whether the response must show every write that was acknowledged before the request.
    linearizable: bool = False

    @property
    def writes(self) -> bool:
        """Whether the request changes data."""
        return self.operation in _WRITES


class Attempt(NamedTuple):
    """Send the request to a node, and wait for its reply until a time of time.monotonic."""

    node: Node
    until: float
    #: Send PING in place of the request.
    ping: bool = False


#: The operation, payload and demands of such a PING.
PING = (OPERATIONS["PING"][0], pack(None), Demands())


class _BehindError(Error):
    """The node of a try is behind, and the read goes to another node. Callers never see it."""


Steps = Generator[Union[Attempt, float], Optional[Reply], T]


@dataclass(frozen=True)
class Patience:
    """How long calls wait, in seconds, and how often they are repeated."""

    timeout: Optional[float] = 10.0
    connect: float = 5.0
    attempt: float = 3.0  # of a read at one node, where there are others
    retries: int = 2
    for_room: bool = True  # to wait as long as a node says that it has none


_ELECTION = 0.25  # between tries while there is no master, at most
_FIRST_PAUSE, _LONGEST_PAUSE = 0.01, 2.0


def _pause(n: int, most: float = _LONGEST_PAUSE) -> float:
    """Returns the pause before repetition n, counted from 0: it doubles, and is up to half shorter."""
    return min(_FIRST_PAUSE * 2.0 ** min(n, 20), most) * random.uniform(0.5, 1)


@dataclass
class Call(Generic[T]):
    """A request on its way."""

    request: Request[T]
    cluster: Cluster
    patience: Patience
    #: What the caller demands.
    asked: Demands
    #: The client's id and the number of the write, by which it is carried out once.
    origin: Tuple[bytes, int] = (b"", 0)

    _tried: List[Node] = field(default_factory=list)
    _behind: List[Node] = field(default_factory=list)  # passed over, each at most once
    _next: Optional[Node] = None  # named by the last try
    _retries: int = 0
    _redirects: int = 0
    _elections: int = 0
    _begun: Optional[Error] = None  # the fault of a write that may have been carried out
    _began: float = field(default_factory=time.monotonic)
    _numbered: bool = False  # the last try had numbers in place of its subjects
    _older: bool = False  # the node of the current try runs release 0.7.0
    _named: bool = False  # it is to name them, since a node did not know their numbers
    #: What the current try demands. It also covers the client's own writes.
    demands: Demands = field(init=False)
    _written: int = 0  # the index of the client's writes that the response must show
    _confirms: Optional[int] = None  # the version of OwnWrites, if the current try checks a doubted index
    _may_confirm: bool = True

    def __post_init__(self) -> None:
        self.demands = self.asked
        if not (self.request.writes or self.asked.any_age or self.asked.linearizable or self.request.operation == "PING"):
            self._written = self.cluster.own_writes.index

    @property
    def number(self) -> int:
        """The operation's number."""
        return OPERATIONS[self.request.operation][0]

    @property
    def until(self) -> float:
        """When the call ends, in time.monotonic."""
        return math.inf if self.patience.timeout is None else self._began + self.patience.timeout

    def require(self, features: List[str]) -> None:
        """Rejects a node that cannot decode the request: it would close the connection, which other calls share.
        It also passes over a node that is behind, and sets the demands for the try."""
        self._require_current()
        self._demand_own_writes()
        self._older = RELEASE_0_8 not in features
        needs = self.request.needs
        if needs and needs not in features:
            raise UnsupportedError(f"the node or gateway runs a version without the feature {needs}: upgrade it")

    @property
    def _moves(self) -> bool:
        """Whether the request leaves a node that is behind."""
        return len(self.cluster.nodes) > 1 and not self._wants_master and self.request.operation != "PING"

    def _require_current(self) -> None:
        if not self._moves or not self._tried or self._tried[-1] in self._behind:
            return
        if self._tried[-1].behind or self._has_better(self._tried[-1]):
            raise _BehindError("the node is behind")

    def _has_better(self, node: Node) -> bool:
        """Reports whether a node has not shown the client's writes, and an untried node has."""
        if node.shown >= self._written:
            return False
        return any(n.shown >= self._written and not (n.resting or n.behind or n in self._tried) for n in self.cluster.nodes)

    def _demand_own_writes(self) -> None:
        """Makes the current try see the client's writes."""
        own = self.cluster.own_writes
        self._written = min(self._written, own.index)
        self.demands, self._confirms = self.asked, None
        if self._written <= self.asked.at_least:
            return
        if own.doubted and self._may_confirm and self._tried[-1].shown < self._written:
            self.demands, self._confirms = replace(self.asked, linearizable=True), own.version
        else:
            self.demands = replace(self.asked, at_least=self._written)

    def _note(self, reply: Reply, node: Node) -> None:
        """Learns from the applied index of a successful response."""
        node.show(reply.applied)
        if self.request.writes:
            self.cluster.own_writes.acknowledge(reply.applied)
        elif self._confirms is not None and self.request.operation not in ("PAGE", "WATCH"):  # these may show an earlier index
            self.cluster.own_writes.confirm(self._confirms, reply.applied)

    def _lacks_master(self, fault: Error, node: Node) -> bool:
        """Reports whether a try could not check a doubted index. The next try then waits for that index."""
        if self._confirms is None:
            if node.shown < self._written:
                self.cluster.own_writes.doubt()
            return False
        self._confirms = None
        if isinstance(fault, (NotMasterError, UnavailableError)):
            self._may_confirm = False
        return not self._may_confirm

    def _check(self, node: Node) -> Steps[None]:
        """Asks a node whether it is behind, when that is due. A watch or a panel learns it from the HELLO of its own connection."""
        if self._moves and self.request.operation not in ("WATCH", "PANEL") and (node.claim_check() or self._has_better(node)):
            reply = yield Attempt(node, self._attempt_ends(), ping=True)
            assert reply is not None
            node.reported(bool(reply.decode(PONG)["stale"]["code"]))
            node.show(reply.applied)

    def payload(self) -> bytes:
        """Returns the payload of the current try."""
        fields = self.request.fields
        if fields is not None and self.request.writes:
            fields = {**fields, "client": self.origin[0], "sequence": self.origin[1]}
        elif fields is not None:
            fields = self._by_number(without_fresh(self.request.operation, fields) if self._older else fields)
        return pack(OPERATIONS[self.request.operation][1].write(fields))

    def _by_number(self, fields: Dict[str, Any]) -> Dict[str, Any]:
        """Returns a query with its subjects by number where they are known, or with the question for their numbers."""
        subjects, epoch = listed(fields), self._tried[-1].epoch if self._tried else 0
        self._numbered = False
        if not subjects or not epoch:
            return fields
        packed = None if self._named else self.cluster.numbers.pack(epoch, subjects)
        if packed is None:
            return asking(fields)
        self._numbered = True
        return by_number(fields, packed)

    def _learn(self, answer: Dict[str, Any], node: Node) -> None:
        """Takes the numbers that an answer tells."""
        told = answer.get("numbers") if type(answer) is dict else None
        if told and listed(self.request.fields):
            node.epoch = self.cluster.numbers.learn(listed(self.request.fields), told)

    def _rename(self, fault: Error, node: Node) -> bool:
        """Makes the next try name its subjects, and reports whether that helps."""
        if not isinstance(fault, UnknownNumberError) or not self._numbered:
            return False
        node.epoch = int(fault.detail or "0", 16)
        self.cluster.numbers.forget(listed(self.request.fields))
        self._named, self._next = True, node
        return True

    def steps(self) -> Steps[T]:
        """Tries until there is an answer or a reason to stop."""
        self.cluster.budget.add()
        while True:
            node = self._choose()
            try:
                yield from self._check(node)
                reply = yield Attempt(node, self._attempt_ends())
                assert reply is not None
                answers = [part.decode(OPERATIONS[self.request.operation][2]) for part in (*reply.before, reply)]
                self._note(reply, node)
                self._learn(answers[0], node)
                if self.request.replies > 1:
                    answers = [{**answer, "applied": part.applied} for answer, part in zip(answers, (*reply.before, reply))]
                if reply.stale is not None:
                    answers[0]["delay"] = reply.stale  # for the requests whose result is only a part of the caller's
                return marked(self.request.read(answers[0] if self.request.replies == 1 else answers, reply.applied), reply.stale)
            except _BehindError:
                self._behind.append(self._tried.pop())
                continue
            except Error as fault:
                if self._behind and isinstance(fault, UnreachableError):
                    node.silent()  # or every read would wait for this node before it settles for one that is behind
                fault.operation, fault.address = self.request.operation, node.address
                pause = 0.0 if self._lacks_master(fault, node) or self._rename(fault, node) else self._again(fault, node)
                if pause is None or time.monotonic() + pause >= self.until:
                    self._explain(fault)
                    raise
                if self.request.writes and self._unclear(fault):
                    self._begun = fault
            if pause:
                yield pause

    def _choose(self) -> Node:
        node, self._next = self._next, None
        if node is None and self._wants_master:
            master = self.cluster.master
            if master is not None and not master.resting and master not in self._tried[-1:]:
                node = master
        if node is None:
            node = self.cluster.choose("" if self._wants_master else self.request.key, self._tried, self._behind, self._written)
        self._tried.append(node)
        return node

    @property
    def _wants_master(self) -> bool:
        return self.request.writes or self.asked.linearizable

    @property
    def _others(self) -> bool:
        """Whether another node than the last one may do."""
        return len(self.cluster.all()) > 1

    def _attempt_ends(self) -> float:
        """Bounds a try that could be made elsewhere."""
        if self.request.writes or not self._others or self._retries >= self.patience.retries:
            return self.until
        now = time.monotonic()
        if self._behind and self._tried[-1] not in self._behind:  # leave time for the node that is behind
            return now + min(self.patience.attempt, (self.until - now) / 2)
        return min(self.until, now + self.patience.attempt)

    def _unclear(self, fault: Error) -> bool:
        """Reports whether a write may have been carried out although it failed."""
        if fault.unsent:
            return False
        return not isinstance(fault, NodeError) or isinstance(fault, (DeadlineError, UnknownOutcomeError, InternalError, ProtocolError))

    def _explain(self, fault: Error) -> None:
        """Completes the error of a call whose last try failed with fault."""
        fault.uncertain = self.request.writes and (self._begun is not None or self._unclear(fault))
        if self._begun is not None and self._begun is not fault:
            fault.message += f"; before that: {self._begun.message}"

    def _again(self, fault: Error, node: Node) -> Optional[float]:
        """Returns the pause before another try; None = there is none."""
        if isinstance(fault, NotMasterError):
            return self._redirect(fault, node)
        if isinstance(fault, UnavailableError) and (self.asked.linearizable or (self.request.writes and self._others)):
            return self._await_master()
        if isinstance(fault, UnsupportedError) and self.request.operation in ("WATCH", "PANEL"):  # during a rolling upgrade
            return 0.0 if len(self._tried) < len(self.cluster.nodes) else None
        if isinstance(fault, UnreachableError) and fault.unsent:
            return self._await_master() if self._wants_master and self._others else self._reach(fault)
        pause = self._repetition(fault) if self._retries < self.patience.retries else self._failover(fault)
        if pause is None:
            return None
        if not fault.unsent and not self.cluster.budget.take():
            fault.message += "; not retried: too many other calls were retried"
            return None
        self._retries += 1
        return pause

    def _failover(self, fault: Error) -> Optional[float]:
        """Lets a read that has used its retries continue with an untried node, because more nodes may restart together than
        the retries cover. A missing shard affects all nodes alike."""
        if self.patience.retries <= 0 or self._wants_master or not isinstance(fault, UnavailableError) or fault.detail == "shard":
            return None
        return 0.0 if any(not node.resting and node not in self._tried for node in self.cluster.nodes) else None

    def _repetition(self, fault: Error) -> Optional[float]:
        """Returns the pause before a try that counts as a repetition."""
        elsewhere = self._others and not self._wants_master
        pause = 0.0 if elsewhere and self._retries == 0 else _pause(self._retries)
        if isinstance(fault, ConnectionLostError):
            return 0.0 if self._retries == 0 else pause
        if isinstance(fault, OverloadedError):  # nothing was carried out, so a write may be made again too
            if elsewhere and any(node not in self._tried for node in self.cluster.nodes):
                return pause
            busy = _seconds(fault.detail) if self.patience.for_room else None
            return None if busy is None else _pause(self._retries) + min(busy, _LONGEST_PAUSE)
        if (isinstance(fault, UnavailableError) and not self.request.writes) or isinstance(fault, UnknownOutcomeError):
            return pause
        if isinstance(fault, DeadlineError) and elsewhere:
            self._tried[-1].silent()
            return 0.0  # there is time left for another node
        if isinstance(fault, UnauthenticatedError) and not fault.unsent and self._retries == 0:
            return 0.0  # the user was changed after this connection was made
        return None

    def _reach(self, fault: UnreachableError) -> Optional[float]:
        """Goes on to the next node, or waits a moment for one."""
        untried = [node for node in self.cluster.nodes if node not in self._tried]
        if untried:
            return 0.0
        if fault.hopeless or time.monotonic() - self._began >= self.patience.connect:
            return None
        return _pause(len(self._tried), _ELECTION)

    def _redirect(self, fault: NotMasterError, node: Node) -> Optional[float]:
        """Follows a node that does not take writes to the one that it names. Where it names none, or one
        that is away, an election is to come. Such an answer says that nothing was carried out."""
        if self.cluster.master is node:
            self.cluster.master = None
        if not fault.detail:
            return self._await_master()
        try:
            master = self.cluster.find(fault.detail)
        except ValueError:
            fault.message += f"; it names {fault.detail!r}, which is not an address"
            return None
        if master.resting:
            return self._await_master()
        self.cluster.master = self._next = master
        self._redirects += 1
        return 0.0 if self._redirects == 1 else self._await_master()  # nodes may point at each other for a while

    def _await_master(self) -> float:
        """Lets a call that wants the master wait, and try again until its deadline."""
        self._elections += 1
        return _pause(self._elections, _ELECTION)


_DURATION = re.compile(r"(\d+(?:\.\d+)?)(ns|us|µs|ms|s|m)")
_UNITS = {"ns": 1e-9, "us": 1e-6, "µs": 1e-6, "ms": 1e-3, "s": 1.0, "m": 60.0}


def _seconds(text: str) -> Optional[float]:
    """Returns a duration as a node writes it, "80ms" or "1m2.5s"; None where it says none."""
    parts = _DURATION.findall(text)
    return sum(float(n) * _UNITS[unit] for n, unit in parts) if parts else None
