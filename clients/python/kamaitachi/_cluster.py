"""The nodes that a client knows, and which of them to ask (protocol/SPEC.md, 5)."""

from __future__ import annotations

import bisect
import random
import threading
import time
from typing import Any, Dict, List, Optional, Sequence, Tuple
from urllib.parse import unquote

from ._numbers import Numbers
from ._own_writes import OwnWrites

DEFAULT_ADDRESS = "kama://127.0.0.1:7080"

# How long a node is left alone that could not be reached, and one that did not answer a read, in seconds.
_FIRST_REST, _LONGEST_REST = 0.05, 2.0
_SILENT_REST = 10.0
#: Seconds after which a node is asked again whether it is behind.
CHECK_EVERY = 2.0
# Seconds after which a node that lacked an index may have applied it, and is worth another question.
_CATCH_UP = 0.25


class Address:
    """An address as users write it: host:port, kama://host:port, kamas://user:password@host:port."""

    def __init__(self, text: str) -> None:
        scheme, found, rest = text.partition("://")
        if not found:
            scheme, rest = "kama", text
        if scheme not in ("kama", "kamas"):
            raise ValueError(f"address {text!r} has scheme {scheme}, want kama://host:port, or kamas:// with TLS")
        credentials, _, where = rest.rpartition("@")
        self.credentials = ":".join(unquote(part) for part in credentials.split(":", 1)) if credentials else ""
        self.secure = scheme == "kamas"
        host, _, port = where.rpartition(":")
        if not host or not port.isdigit() or not 0 < int(port) < 1 << 16 or (":" in host and host[0] != "["):
            raise ValueError(f"address {where!r}, want host:port")
        self.host, self.port, self.text = host.strip("[]"), int(port), where


class Node:
    """A node of the cluster, or a gateway."""

    def __init__(self, text: str) -> None:
        address = Address(text)
        self.host, self.port, self.address = address.host, address.port, address.text
        #: Those that answer, which the client keeps here.
        self.connections: List[Any] = []
        #: Of the subjects' numbers, as the node said last; 0 = it has none.
        self.epoch = 0
        #: The highest applied index that it has shown since it was last greeted.
        self.shown = 0
        self._shown_at = -_CATCH_UP
        self._rest = 0.0
        self._rests_until = 0.0
        self._behind = self._checking = False
        self._checked: Optional[float] = None  # None = it has not been greeted

    @property
    def behind(self) -> bool:
        """Whether the node has said a moment ago that it may lack writes."""
        return self._behind and self._checked is not None and time.monotonic() - self._checked < CHECK_EVERY

    def reported(self, behind: bool) -> None:
        """Notes whether the node is behind."""
        self._behind, self._checking = behind, False
        self._checked = time.monotonic()

    def show(self, applied: int) -> None:
        """Notes the applied index of a response."""
        self.shown, self._shown_at = max(self.shown, applied), time.monotonic()

    def lacks(self, index: int) -> bool:
        """Reports whether the node had not applied an index a moment ago."""
        return self.shown < index and time.monotonic() - self._shown_at < _CATCH_UP

    def claim_check(self) -> bool:
        """Reports whether the caller must ask the node for its state before a read. While the node was current recently, one
        caller asks for all, so that a pipeline does not stall."""
        age = 0.0 if self._checked is None else time.monotonic() - self._checked
        if age < CHECK_EVERY or (self._checking and not self._behind and age < 3 * CHECK_EVERY):
            return False
        self._checking = True
        return True

    @property
    def resting(self) -> bool:
        """Whether the node could not be reached, or did not answer, a moment ago."""
        return time.monotonic() < self._rests_until

    @property
    def load(self) -> int:
        """How many requests wait for its answers."""
        return sum(connection.in_flight for connection in self.connections)

    def away(self) -> None:
        """Notes that the node could not be reached."""
        self._rest = min(max(2 * self._rest, _FIRST_REST), _LONGEST_REST)
        self._rests_until = time.monotonic() + self._rest

    def silent(self) -> None:
        """Notes that the node has not answered in time while others may."""
        self._rests_until = time.monotonic() + _SILENT_REST

    def answered(self) -> None:
        """Notes that the node has answered."""
        self._rest = self._rests_until = 0.0


class Budget:
    """Bounds repetitions to a tenth of the requests, so that a cluster in trouble is not asked several
    times as much. Besides that there are 10 a second, and 1,000 at once."""

    _BURST, _SHARE, _A_SECOND = 1000.0, 0.1, 10.0

    def __init__(self) -> None:
        self._tokens, self._at, self._lock = self._BURST, time.monotonic(), threading.Lock()

    def add(self) -> None:
        """Counts a request."""
        with self._lock:
            self._tokens = min(self._tokens + self._SHARE, self._BURST)

    def take(self) -> bool:
        """Takes a repetition, and reports whether there was one left."""
        with self._lock:
            now = time.monotonic()
            self._tokens = min(self._tokens + (now - self._at) * self._A_SECOND, self._BURST)
            self._at = now
            if self._tokens < 1:
                return False
            self._tokens -= 1
            return True


class Cluster:
    """The nodes of one cluster, or gateways before it."""

    def __init__(self, addresses: Sequence[str], written: int = 0) -> None:
        self.nodes = [Node(address) for address in addresses]
        self._ring = _ring(self.nodes) if len(self.nodes) > 1 else []
        self._unlisted: Dict[str, Node] = {}
        #: Where writes go, once it is known.
        self.master: Optional[Node] = None
        self.budget = Budget()
        self.numbers = Numbers()
        self.own_writes = OwnWrites(written)

    def find(self, address: str) -> Node:
        """Returns the node at host:port, which another one has named as the master."""
        for node in self.nodes:
            if node.address == address:
                return node
        return self._unlisted.setdefault(address, Node(address))

    def all(self) -> List[Node]:
        """Returns all nodes that may have connections."""
        return self.nodes + list(self._unlisted.values())

    def choose(self, key: str, tried: List[Node], behind: Sequence[Node] = (), index: int = 0) -> Node:
        """Returns the node for a read: by the first subject where there is one, else by load. Nodes that
        are away, were tried, are behind or lack the index come last."""
        if len(self.nodes) == 1:
            return self.nodes[0]

        def rank(node: Node) -> Tuple[bool, int, bool, bool]:
            return node.resting, tried.count(node), node.behind or node in behind, node.lacks(index)

        if key:
            return min(self.ranked(key), key=rank)
        return min(self.nodes, key=lambda node: (rank(node), node.load, random.random()))

    def ranked(self, key: str) -> List[Node]:
        """Returns the nodes in the order in which they are asked for a subject."""
        ranked: Dict[int, Node] = {}
        at = bisect.bisect_left(self._ring, (hash_of(key), -1))
        while len(ranked) < len(self.nodes):
            i = self._ring[at % len(self._ring)][1]
            ranked.setdefault(i, self.nodes[i])
            at += 1
        return list(ranked.values())


_POINTS = 150  # of each node on the ring


def _ring(nodes: List[Node]) -> List[Tuple[int, int]]:
    return sorted((hash_of(f"{node.address}#{n}"), i) for i, node in enumerate(nodes) for n in range(_POINTS))


_MASK = (1 << 64) - 1


def hash_of(text: str) -> int:
    """Returns the hash by which subjects and nodes lie on the ring."""
    h = 0xCBF29CE484222325
    for byte in text.encode("utf-8", "surrogatepass"):
        h = (h ^ byte) * 0x100000001B3 & _MASK
    h = (h ^ h >> 33) * 0xFF51AFD7ED558CCD & _MASK
    h = (h ^ h >> 33) * 0xC4CEB9FE1A85EC53 & _MASK
    return h ^ h >> 33
