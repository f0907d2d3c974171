"""One connection without its socket: frames out, replies in (protocol/SPEC.md, 1 and 2).

The clients with threads and with asyncio both have a Session behind each of their sockets.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, field
from typing import Any, Dict, List, Optional, Tuple

from . import _messages as messages
from ._features import FEATURES, check_release
from ._msgpack import Packed, pack, unpack, unpack_id
from ._notices import Staleness, staleness_of
from ._version import __version__
from .errors import (
    ForeignServerError,
    ProtocolError,
    TooLargeError,
    UnguardedError,
    UnsupportedError,
    WrongClusterError,
    refusal,
)

VERSION = 1
MAX_HELLO_FRAME = 16_384
DEFAULT_MAX_REPLY = 67_108_864
_PREFIX = 4
_LARGE = 1 << 18
_LONGEST_ID = 10  # bytes with which a reply begins: its array, and the greatest id

# Flags of a request.
_AT_LEAST, _LINEARIZABLE = 2, 4


@dataclass(frozen=True)
class Identity:
    """What HELLO says of a client."""

    name: str = f"kamaitachi-python/{__version__}"
    cluster_id: str = ""
    token: str = ""
    ambient: bool = False  # the token comes from the environment: nodes may check none
    max_reply: int = DEFAULT_MAX_REPLY


@dataclass(frozen=True)
class Demands:
    """What one call asks of the state that answers it."""

    at_least: int = 0
    linearizable: bool = False
    #: The response may lack the writes of the client, and those of a gateway.
    any_age: bool = False


@dataclass
class Reply:
    """An answer, not decoded yet."""

    id: int
    code: int
    applied: int
    payload: Any = None
    stale: Optional[Staleness] = None  # why the data of a read may be out of date
    before: List[Reply] = field(default_factory=list)  # of an answer that has several, of which this is the last

    def decode(self, message: messages.Message) -> Dict[str, Any]:
        """Returns the answer, or raises what the node refused."""
        if self.code != 0:
            error = messages.ERROR.read(self.payload)
            raise refusal(self.code, error["message"], error["detail"])
        return message.read(self.payload)


@dataclass
class Session:
    """The state of a connection."""

    identity: Identity
    welcome: Dict[str, Any] = field(default_factory=dict)
    _last: int = 0
    _parts: Dict[int, Tuple[int, List[Reply]]] = field(default_factory=dict)  # how many replies answer a request, and those that came
    _skip: int = 0  # bytes that are left of a reply over the limit
    _in: bytearray = field(default_factory=bytearray)
    _pieces: List[bytes] = field(default_factory=list)  # of a large body, which is copied once instead of growing in _in
    _missing: int = 0  # bytes of that body

    def hello(self) -> bytes:
        """Returns the first frame."""
        who = self.identity
        features = [*FEATURES, "credentials"] if who.token else list(FEATURES)
        hello = {
            "min_version": VERSION,
            "max_version": VERSION,
            "client": who.name,
            "cluster_id": who.cluster_id,
            "token": who.token,
            "features": features,
        }
        frame = self.request(1, pack(messages.HELLO.write(hello)), 0, Demands())
        if len(frame) > MAX_HELLO_FRAME + _PREFIX:
            raise TooLargeError(f"hello of {len(frame)} bytes: shorten the name or the token")
        return frame

    def greeted(self, reply: Reply) -> None:
        """Takes the answer to the first frame, or raises why the node does not suit."""
        welcome, who = reply.decode(messages.WELCOME), self.identity
        if welcome["version"] != VERSION:
            raise UnsupportedError(f"the node uses version {welcome['version']}, this client {VERSION}")
        if who.cluster_id and welcome["cluster_id"] != who.cluster_id:
            raise WrongClusterError(f"the node belongs to cluster {welcome['cluster_id']!r}, not {who.cluster_id!r}")
        if who.token and not who.ambient and "credentials" not in welcome["features"]:
            raise UnguardedError("the node does not check credentials, so they protect nothing")
        check_release(welcome["features"])
        self.welcome = {**welcome, "applied": reply.applied}

    @property
    def last(self) -> int:
        """The id of the newest request."""
        return self._last

    def request(
        self, operation: int, payload: bytes, milliseconds: int, demands: Demands, replies: int = 1, continues: bool = False
    ) -> bytes:
        """Returns the frame of a request. milliseconds is how long the client will wait; 0 = for ever.
        A frame that continues the previous one has its id."""
        self._last += not continues
        if replies > 1:
            self._parts[self._last] = (replies, [])
        head: List[Any] = [self._last, operation, 0, min(milliseconds, 0xFFFFFFFF)]
        if demands.at_least or demands.any_age:  # the index 0 tells a gateway not to add its own
            head[2] |= _AT_LEAST
            head.append(demands.at_least)
        if demands.linearizable:
            head[2] |= _LINEARIZABLE
        body = pack([*head, Packed(payload)])
        limit = self.welcome.get("max_request", MAX_HELLO_FRAME)
        if self.welcome and len(body) > limit:
            raise TooLargeError(f"request of {len(body)} bytes, more than the {limit} that the node accepts")
        return len(body).to_bytes(_PREFIX, "big") + body

    def receive(self, data: bytes) -> List[Reply]:
        """Takes bytes as they come and returns the answers that are whole. A reply over the limit is passed over, and
        ends its request as too large."""
        if self._skip:
            skipped = min(self._skip, len(data))
            self._skip -= skipped
            data = data[skipped:]
        replies: List[Reply] = []
        if self._missing:
            self._pieces.append(data[: self._missing])
            data, self._missing = data[self._missing :], max(0, self._missing - len(data))
            if not self._missing:
                body, self._pieces = b"".join(self._pieces), []
                replies += self._whole(_reply(unpack(body)))
        self._in += data
        at = 0
        while len(self._in) - at >= _PREFIX:
            size = self._size(at)
            if size > self.identity.max_reply:
                if len(self._in) - at < _PREFIX + _LONGEST_ID:
                    break
                replies += self._whole(self._refused(at + _PREFIX, size))
                self._skip = max(0, size - (len(self._in) - at - _PREFIX))
                at = min(at + _PREFIX + size, len(self._in))
                continue
            end = at + _PREFIX + size
            if end > len(self._in):
                if size >= _LARGE:
                    self._pieces, self._missing, at = [bytes(self._in[at + _PREFIX :])], end - len(self._in), len(self._in)
                break
            replies += self._whole(_reply(unpack(bytes(self._in[at + _PREFIX : end]))))
            at = end
        if at:
            del self._in[:at]
        return replies

    def _whole(self, reply: Reply) -> List[Reply]:
        """Returns a reply if it ends an answer, with those before it."""
        replies, come = self._parts.get(reply.id, (1, reply.before))
        if reply.code == 0 and len(come) + 1 < replies:
            come.append(reply)
            return []
        self._parts.pop(reply.id, None)
        reply.before = come
        return [reply]

    def _size(self, at: int) -> int:
        """Returns the length of the frame at an offset, which is checked before its bytes are waited for."""
        prefix = bytes(self._in[at : at + _PREFIX])
        size = int.from_bytes(prefix, "big")
        if size > 0 and (self.welcome or size <= MAX_HELLO_FRAME):
            return size
        if not self.welcome and prefix in (b"HTTP", b"-ERR"):
            raise ForeignServerError(_reason(bytes(self._in)))
        if not self.welcome and prefix[:2] == b"\x15\x03":
            raise ForeignServerError("the server uses TLS: write its address as kamas://host:port")
        raise ProtocolError(f"frame of {size} bytes: is this the native port of a node?")

    def _refused(self, at: int, size: int) -> Reply:
        """Returns the reply to the request of a body that begins at an offset and is too large."""
        request = unpack_id(bytes(self._in[at : at + _LONGEST_ID]))
        text = f"response of {size} bytes, more than max_reply {self.identity.max_reply}; request less, or raise it"
        return Reply(request, TooLargeError.code, 0, [text])


def _reply(body: Any) -> Reply:
    stale = staleness_of(messages.STALENESS.read(body.pop(3))) if type(body) is list and len(body) == 5 else None
    if type(body) is not list or len(body) != 4 or any(type(n) is not int for n in body[:3]):
        raise ProtocolError("malformed message: a response must have an id, a code, an index and a payload")
    return Reply(body[0], body[1], body[2], body[3], stale)


def _reason(answer: bytes) -> str:
    """Returns what a server of another protocol says, where it has said it already."""
    text = answer.decode("utf-8", "replace")
    kind = "HTTP" if answer.startswith(b"HTTP") else "RESP"
    body = text.partition("\r\n\r\n")[2].strip() if kind == "HTTP" else ""
    return body or f"that is a server of {kind}, not the native port of a node"


def milliseconds(seconds: Optional[float]) -> int:
    """Returns a time that is left as a request says it: at least 1; 0 is no deadline."""
    return 0 if seconds is None else max(1, math.ceil(seconds * 1000))
