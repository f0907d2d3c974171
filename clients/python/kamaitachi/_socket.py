"""A connection that threads share. It has no thread of its own: those that wait take turns at reading.

KeyboardInterrupt may come after any call, even in a finally block. So a connection records which thread reads and
which one sends, and whatever a method was doing when it raised, Connection._abandon gives up what its thread holds.
A second interrupt within those few statements is not provided for.
"""

from __future__ import annotations

import contextlib
import queue
import select
import socket
import ssl
import threading
import time
from math import ceil, inf
from typing import Any, Dict, List, Optional, Type

from . import _messages
from ._cluster import Node
from ._session import Demands, Identity, Reply, Session, milliseconds
from .errors import ClosedError, ConnectionLostError, DeadlineError, Error, ProtocolError

_CHUNK = 1 << 18
_LONGEST_POLL = (1 << 31) - 1  # milliseconds

#: Seconds without a byte of the node, after which a call that ran out of time takes the connection for broken.
SILENCE = 2.0


class Late(Exception):
    """Time ran out. TimeoutError is what the system says of a connection that is lost."""


def _await_socket(sock: socket.socket, write: bool, until: float) -> bool:
    """Waits until a socket can be read or written, and reports whether it can before time runs out."""
    left = max(0.0, until - time.monotonic())
    if hasattr(select, "poll"):
        poll = select.poll()
        poll.register(sock, select.POLLOUT if write else select.POLLIN)
        return bool(poll.poll(None if left == inf else min(ceil(left * 1000), _LONGEST_POLL)))
    ready = select.select([] if write else [sock], [sock] if write else [], [], None if left == inf else left)
    return any(ready)


class _Plain:
    """Bytes over a socket. One thread may send while another one receives."""

    def __init__(self, sock: socket.socket) -> None:
        self.sock = sock
        sock.setblocking(False)

    def send(self, data: bytes, until: float) -> None:
        left = memoryview(data)
        while left:
            try:
                left = left[self.sock.send(left) :]
            except BlockingIOError:
                if not _await_socket(self.sock, True, until):
                    raise Late("timed out sending to the node") from None

    def receive(self, until: float) -> bytes:
        """Returns what has come, b"" at the end of the stream."""
        while True:
            if not _await_socket(self.sock, False, until):
                raise Late("no response")
            try:
                return self.sock.recv(_CHUNK)
            except BlockingIOError:
                continue


class _Secure(_Plain):
    """The same with TLS, which is kept apart from the socket: OpenSSL allows one thread at a time."""

    def __init__(self, sock: socket.socket, context: ssl.SSLContext, host: str, until: float) -> None:
        super().__init__(sock)
        self._in, self._out, self._lock = ssl.MemoryBIO(), ssl.MemoryBIO(), threading.Lock()
        self._tls = context.wrap_bio(self._in, self._out, server_hostname=host)
        while True:
            try:
                self._tls.do_handshake()
                break
            except ssl.SSLWantReadError:
                super().send(self._out.read(), until)
                self._feed(super().receive(until))
        super().send(self._out.read(), until)

    def _feed(self, data: bytes) -> None:
        if data:
            self._in.write(data)
        else:
            self._in.write_eof()

    def send(self, data: bytes, until: float) -> None:
        with self._lock:
            self._tls.write(data)
            sealed = self._out.read()
        super().send(sealed, until)

    def receive(self, until: float) -> bytes:
        while True:
            with self._lock:
                opened = bytearray()
                try:
                    while record := self._tls.read(_CHUNK):
                        opened += record
                    return bytes(opened)
                except ssl.SSLWantReadError:
                    if opened:
                        return bytes(opened)
                except (ssl.SSLZeroReturnError, ssl.SSLEOFError):
                    return bytes(opened)
            data = super().receive(until)
            with self._lock:
                self._feed(data)


class Sleepers:
    """Threads that wait for a change of what a lock guards. All methods but sleep need that lock.

    It stands in for threading.Condition, which is written in Python and keeps its lock when it is interrupted."""

    def __init__(self) -> None:
        self._alarms: Dict[object, queue.SimpleQueue[None]] = {}

    def __bool__(self) -> bool:
        return bool(self._alarms)

    def add(self, key: object) -> queue.SimpleQueue[None]:
        """Returns what the caller sleeps on after it has released the lock."""
        alarm = self._alarms[key] = queue.SimpleQueue()
        return alarm

    @staticmethod
    def sleep(alarm: queue.SimpleQueue[None], until: float) -> None:
        """Returns when the caller is woken, or at a time of time.monotonic."""
        with contextlib.suppress(queue.Empty):
            alarm.get(timeout=None if until == inf else max(0.0, until - time.monotonic()))

    def wake(self, key: object) -> None:
        """Wakes the thread that sleeps under a key, if one does."""
        if key in self._alarms:
            self._alarms[key].put(None)
            del self._alarms[key]

    def wake_one(self) -> None:
        """Wakes the thread that has slept longest, if one sleeps."""
        self.wake(next(iter(self._alarms), None))

    def wake_all(self) -> None:
        """Wakes all threads."""
        for key in list(self._alarms):
            self.wake(key)


class Pending:
    """A request in flight. Its connection's lock guards it."""

    __slots__ = ("lost", "reply")

    def __init__(self) -> None:
        self.reply: Optional[Reply] = None
        self.lost = False  # with its connection

    @property
    def done(self) -> bool:
        """Whether there is nothing more to wait for."""
        return self.lost or self.reply is not None


class Connection:
    """A greeted connection to a node."""

    def __init__(self, node: Node, identity: Identity, tls: Optional[ssl.SSLContext], server_name: str, until: float) -> None:
        self._session = Session(identity)
        self._pending: Dict[int, Pending] = {}
        self._asleep = Sleepers()  # threads that wait and do not read, by their requests
        self._order = threading.Lock()  # of frames that are sent
        self._lock = threading.Lock()  # of everything below
        self._reader = self._sender = 0  # threads, by threading.get_ident; 0 = none
        self._fault: Optional[Type[Error]] = None
        self._reason = ""
        self._heard = 0.0  # when the node last sent anything
        self._silent = False  # it has answered nothing for long: new requests take another connection
        left = max(0.001, until - time.monotonic())
        sock = socket.create_connection((node.host, node.port), None if left == inf else left)
        try:
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self._way = _Secure(sock, tls, server_name or node.host, until) if tls else _Plain(sock)
            self._greet(until)
        except BaseException:
            sock.close()
            raise

    def _greet(self, until: float) -> None:
        self._way.send(self._session.hello(), until)
        replies: List[Reply] = []
        while not replies:
            data = self._way.receive(until)
            if not data:
                raise ConnectionError("the server closed the connection before responding to HELLO")
            replies = self._session.receive(data)
        self._session.greeted(replies[0])

    @property
    def welcome(self) -> Dict[str, Any]:
        """What the node said of itself."""
        return self._session.welcome

    @property
    def in_flight(self) -> int:
        """How many requests wait for their replies."""
        return len(self._pending)

    def usable(self) -> bool:
        """Reports whether new requests may be sent: the node has not closed the connection, and answers."""
        try:
            with self._lock:
                idle = self._fault is None and not self._pending and not self._reader
                if idle:
                    self._reader = threading.get_ident()
            if idle:  # a node that owes no reply has nothing to say but that it closes; others may ask it meanwhile
                with contextlib.suppress(Late):
                    self._hear(0)
                with self._lock:
                    self._pass_on()
        except BaseException:
            self._abandon()
            raise
        return self._fault is None and not self._silent

    def submit(self, operation: int, payload: bytes, demands: Demands, until: float, replies: int) -> Pending:
        """Sends a request. Where it raises an Error, the node never had all of it."""
        pending = Pending()
        with self._order:
            left = None if until == inf else until - time.monotonic()
            frame = self._session.request(operation, payload, milliseconds(left), demands, replies)
            try:
                self._send(pending, frame, until)
            except BaseException:
                self._abandon()
                raise
        return pending

    def _send(self, pending: Pending, frame: bytes, until: float) -> None:
        with self._lock:
            if self._fault is not None:
                raise self._fault(self._reason)
            self._sender = threading.get_ident()
            self._pending[self._session.last] = pending
        try:
            self._way.send(frame, until)
        except (OSError, Late) as error:  # a part of the frame may be sent
            self.close(ConnectionLostError, f"sending: {error}")
            raise ConnectionLostError(f"sending: {error}") from None
        with self._lock:
            self._sender = 0
            self._release()

    def wait(self, pending: Pending, until: float) -> Reply:
        """Returns the reply to a request. One of the threads that wait reads for all of them."""
        began = time.monotonic()
        try:
            while not pending.done and time.monotonic() < until:
                self._read_or_sleep(pending, until)
            with self._lock:
                late = not pending.done
                self._silent = self._silent or (late and time.monotonic() - max(began, self._heard) > SILENCE)
                self._asleep.wake(pending)
                others = self._reader not in (0, threading.get_ident()) or bool(self._asleep)
                self._pass_on()
            if self._silent and not others:
                self.close(ConnectionLostError, "the node does not respond")
        except BaseException:
            self._abandon()
            raise
        if late:
            raise DeadlineError("timed out waiting for a response")
        if pending.reply is None:
            raise (self._fault or ConnectionLostError)(self._reason)
        return pending.reply

    def _read_or_sleep(self, pending: Pending, until: float) -> None:
        """Takes replies, those of other threads too, until there is one to the request or time runs out. Where
        another thread does that, it sleeps until that one has the reply or stops reading."""
        with self._lock:
            if pending.done:
                return
            self._reader = self._reader or threading.get_ident()
            alarm = None if self._reader == threading.get_ident() else self._asleep.add(pending)
        if alarm is not None:
            Sleepers.sleep(alarm, until)
            return
        with contextlib.suppress(Late):
            while not pending.done:
                self._hear(until)

    def _pass_on(self) -> None:
        """Stops reading, and lets another thread read where none does, or closes the socket of a connection that is
        over. It needs the lock."""
        if self._reader == threading.get_ident():
            self._reader = 0
        if not self._reader:
            self._asleep.wake_one()
        self._release()

    def _abandon(self) -> None:
        """Gives up whatever this thread holds. If it was reading or sending, the connection ends: bytes may have been
        taken from the socket and not handed over, or a part of a frame sent."""
        me = threading.get_ident()
        if me in (self._reader, self._sender) or self._fault is not None:  # close may have been interrupted
            self.close(ConnectionLostError, "interrupted")
        with self._lock:
            if self._sender == me:
                self._sender = 0
            self._asleep.wake_all()  # the turn to read may have gone to this thread
            self._pass_on()

    def _hear(self, until: float) -> None:
        """Takes what comes next of the node, and hands replies to those that wait for them. Any fault ends the
        connection."""
        try:
            data = self._way.receive(until)
            if not data:
                raise ConnectionError("the node closed the connection")
            with self._lock:
                self._heard = time.monotonic()
                for reply in self._session.receive(data):
                    self._deliver(reply)
        except (OSError, Error) as error:
            self.close(ConnectionLostError, str(error))

    def _deliver(self, reply: Reply) -> None:
        pending = self._pending.get(reply.id)
        if pending is None:
            if reply.id == 0 and reply.code:
                reply.decode(_messages.ERROR)  # which raises why the node closes the connection
            raise ProtocolError(f"response to request {reply.id}, which is not in flight")
        pending.reply = reply
        del self._pending[reply.id]
        self._asleep.wake(pending)

    def close(self, fault: Type[Error] = ClosedError, reason: str = "the client is closed") -> None:
        """Ends the connection and all its requests. A second call completes one that was interrupted."""
        with self._lock:
            if self._fault is None:
                self._fault, self._reason = fault, reason
            for pending in self._pending.values():
                pending.lost = True
            self._pending.clear()
            self._asleep.wake_all()
            with contextlib.suppress(OSError):  # it may be closed already
                self._way.sock.shutdown(socket.SHUT_RDWR)  # which wakes those that read and send
            self._release()

    def _release(self) -> None:
        """Closes the socket of a connection that is over, once nobody uses it."""
        if self._fault is not None and not self._reader and not self._sender:
            self._way.sock.close()

    def forget(self) -> None:
        """Closes the socket in a forked process, without a word to the node, which the parent still asks."""
        self._way.sock.close()
