"""What the clients with threads and with asyncio have in common: their options, and who they are."""

from __future__ import annotations

import itertools
import os
import socket
import ssl
from dataclasses import dataclass, replace
from typing import Any, Callable, Dict, Iterable, List, Optional, Set, TypeVar, Union

from ._addresses import split
from ._calls import Call, Patience, Request
from ._cluster import DEFAULT_ADDRESS, Address, Cluster, Node
from ._session import DEFAULT_MAX_REPLY, Demands, Identity
from .errors import UnreachableError

T = TypeVar("T")
C = TypeVar("C", bound="Common")

TLS = Union[None, bool, str, ssl.SSLContext]

_MAX_ADDRESSES = 128
_KEEP: Any = object()


@dataclass(frozen=True)
class Settings:
    """Where and how connections are made."""

    addresses: List[str]
    identity: Identity
    tls: Optional[ssl.SSLContext]
    server_name: str
    connections: int
    connect_timeout: float


class Shared:
    """What all views of a client share: the nodes with their connections, and the identity of its writes."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.cluster = Cluster(())
        self.start()

    def start(self) -> None:
        """Begins without connections, under an identity of its own. Reads still see the earlier writes."""
        self.cluster = Cluster(self.settings.addresses, self.cluster.own_writes.index)
        self.identity = self.settings.identity
        self._id, self._sequence = os.urandom(16), itertools.count(1)
        self._closed = False
        #: The functions that end the running watches.
        self.watches: Set[Callable[[], None]] = set()

    @property
    def closed(self) -> bool:
        """Whether the client was closed."""
        return self._closed

    def end_watches(self) -> None:
        """Ends all watches with ClosedError."""
        for stop in self.watches.copy():
            stop()

    def call(self, request: Request[T], patience: Patience, demands: Demands) -> Call[T]:
        """Returns a call of the request. A write gets a number, by which it is carried out once."""
        origin = (self._id, next(self._sequence)) if request.writes else (b"", 0)
        if request.at_least > demands.at_least:
            demands = replace(demands, at_least=request.at_least)
        if request.linearizable:
            demands = replace(demands, linearizable=True)
        return Call(request, self.cluster, patience, demands, origin)

    def greeted(self, node: Node, welcome: Dict[str, Any]) -> None:
        """Takes note of what a node says it is. Of several nodes the first one met decides on the cluster."""
        node.answered()
        node.reported(bool(welcome["stale"]["code"]))
        node.epoch = welcome["epoch"]
        node.shown = 0  # it may have been replaced
        node.show(welcome["applied"])
        if node.shown < self.cluster.own_writes.index:
            self.cluster.own_writes.doubt()
        if welcome["role"] in ("master", "standalone"):
            self.cluster.master = node
        if len(self.cluster.nodes) > 1 and not self.identity.cluster_id:
            self.identity = replace(self.identity, cluster_id=welcome["cluster_id"])

    def may_dial(self, node: Node, dialing: int) -> bool:
        """Reports whether a node may have another connection."""
        return len(node.connections) + dialing < self.settings.connections


class Window:
    """How many requests of a pipeline are in flight: ever more while the nodes keep up, half as many when one
    refuses some."""

    _LARGEST = 64

    def __init__(self) -> None:
        self.size = 16

    def answered(self) -> None:
        """Counts an answer."""
        self.size = min(self.size + 1, self._LARGEST)

    def refused(self) -> None:
        """Counts a refusal for want of room."""
        self.size = max(self.size // 2, 1)


class Common:
    """The options of a client.

    ``addresses`` are host:port, kama://host:port, or with TLS kamas://host:port: a list, or a string with commas
    between them. The default is the environment variable KAMAITACHI_ADDR, or a node on this machine.
    Nothing is connected before the first call.

    - ``token``, or ``user`` and ``password``: who asks. The default is the environment variable KAMAITACHI_TOKEN.
    - ``tls``: an ssl.SSLContext, or the file of the authorities that certificates may come from. True is with what
      the system trusts, False without TLS, and None what the addresses and the environment say.
      ``server_name`` is the name that certificates must have, if that is not the host.
    - ``timeout``: seconds that a call may take in all; None = no end. ``connect_timeout`` is how long it tries to
      reach a node, ``retries`` how often it is repeated after other faults. Unless that is 0, a read that finds its node
      unavailable continues while there are nodes that it has not tried.
    - ``connections`` to each node, which all calls share; ``max_reply`` is the greatest answer in bytes.
    - ``cluster_id`` refuses nodes of other clusters; ``name`` is that of the program in the nodes' logs.
    """

    _shared: Any
    _opens: Any  # makes _shared of Settings

    def __init__(
        self,
        addresses: Union[str, Iterable[str]] = (),
        *,
        token: str = "",
        user: str = "",
        password: str = "",
        tls: TLS = None,
        server_name: str = "",
        timeout: Optional[float] = 10.0,
        connect_timeout: float = 5.0,
        retries: int = 2,
        connections: int = 2,
        cluster_id: str = "",
        name: str = "",
        max_reply: int = DEFAULT_MAX_REPLY,
    ) -> None:
        given = [addresses] if isinstance(addresses, str) else list(addresses)
        found = [Address(a) for text in given or [os.environ.get("KAMAITACHI_ADDR") or DEFAULT_ADDRESS] for a in split(text)]
        texts = [address.text for address in found]
        if len(texts) > _MAX_ADDRESSES or len(set(texts)) < len(texts):
            raise ValueError(f"{len(texts)} addresses: want at most {_MAX_ADDRESSES}, without duplicates")
        if connections < 1 or connect_timeout <= 0 or (timeout is not None and timeout <= 0):
            raise ValueError("connections, timeout and connect_timeout must be positive")
        token = token or (f"{user}:{password}" if user else "")
        token = token or next((address.credentials for address in found if address.credentials), "")
        identity = Identity(
            name=name or Identity.name,
            cluster_id=cluster_id,
            token=token or os.environ.get("KAMAITACHI_TOKEN", "").strip(),
            ambient=not token,
            max_reply=max_reply,
        )
        context = tls_context(tls, any(address.secure for address in found))
        self._shared = self._opens(Settings(texts, identity, context, server_name, connections, connect_timeout))
        self._patience, self._demands = Patience(timeout, connect_timeout, retries=retries), Demands()

    def with_options(
        self: C, *, timeout: Optional[float] = _KEEP, at_least: int = 0, linearizable: bool = False, any_age: bool = False
    ) -> C:
        """Returns a client over the same connections whose calls have other options.

        Reads see the client's own writes, unless ``any_age`` allows older data, which any node can serve at once.
        ``at_least`` is the index that a write of another client has returned: reads see that write too. ``linearizable``
        reads see every write that was acknowledged to anybody before they began.
        """
        view = object.__new__(type(self))
        view._shared, view._demands = self._shared, Demands(at_least, linearizable, any_age)
        view._patience = self._patience if timeout is _KEEP else replace(self._patience, timeout=timeout)
        return view


def tls_context(tls: TLS, secure: bool) -> Optional[ssl.SSLContext]:
    """Returns what connections are encrypted with; None = they are not. secure says that an address asks for it."""
    if isinstance(tls, ssl.SSLContext):
        return tls
    if tls is False:
        return None
    authorities, certificate, key, unchecked = (
        os.environ.get(f"KAMAITACHI_TLS_{name}", "") for name in ("CA_FILE", "CERT_FILE", "KEY_FILE", "SKIP_VERIFY")
    )
    if isinstance(tls, str):
        authorities = tls
    if not (tls or secure or authorities or certificate):
        return None
    context = ssl.create_default_context(cafile=authorities or None)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    if certificate:
        context.load_cert_chain(certificate, key or None)
    if unchecked == "true":
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


def unreachable(error: OSError) -> UnreachableError:
    """Returns why a node could not be connected to."""
    fault = UnreachableError(str(error) or type(error).__name__)
    fault.hopeless = isinstance(error, (ssl.SSLError, socket.gaierror))
    return fault
