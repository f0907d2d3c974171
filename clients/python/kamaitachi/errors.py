"""The errors that calls raise.

Every failed call raises an :class:`Error`. What a node refused has a class for each code of the
protocol; :class:`UnreachableError` covers every way of not reaching a node, and
:class:`DeadlineError` a time that ran out. Wrong arguments that are noticed before anything is sent
are a ValueError or TypeError, as everywhere in Python.
"""

from __future__ import annotations

from ._text import printable

#: The names by which users know the operations that the protocol names differently.
_CALL_NAMES = {"BACKTEST": "SCREEN_AT_DATES", "RETURNS": "BACKTEST"}


class Error(Exception):
    """A call that failed."""

    #: The operation in the words of the protocol, such as "SNAPSHOT"; "" where there was none yet.
    operation: str = ""
    #: host:port of the node that was asked last; "" where none had been chosen.
    address: str = ""
    #: Whether the node certainly never had the whole request: a write changed nothing.
    unsent: bool = False
    #: Whether it is unknown if a write took effect. Writing the same again does no harm.
    uncertain: bool = False

    def __init__(self, message: str = "") -> None:
        super().__init__(message)
        self.message = message

    def __str__(self) -> str:
        where = " at ".join(part for part in (_CALL_NAMES.get(self.operation, self.operation), self.address) if part)
        return printable(f"{where}: {self.message}" if where else self.message)


class UnreachableError(Error, ConnectionError):
    """No node could be reached: refused, reset, unknown name, no answer to the greeting."""

    #: Whether waiting does not help.
    hopeless: bool = False


class ConnectionLostError(UnreachableError):
    """The connection broke before the reply came."""


class ForeignServerError(UnreachableError):
    """The server speaks another protocol; the text says which."""

    hopeless = True


class UnguardedError(Error):
    """Credentials were given, and the node does not check any."""


class StartError(Error):
    """``local`` could not start its node."""


class ImportFailedError(Error):
    """The program of a local client could not import a file. The message says why, and what is stored."""


class ClosedError(Error):
    """The client was closed."""


class DataChangedError(Error):
    """Writes kept changing the data while the pages of a long result were fetched."""


class NodeError(Error):
    """What a node refused. Each code of the protocol has a class; this one is for unknown codes."""

    #: The code of the protocol.
    code: int = 0
    #: For programs: of NotMasterError the master's address, of OverloadedError how long to wait.
    detail: str = ""

    def __init__(self, message: str = "", detail: str = "") -> None:
        super().__init__(message)
        self.detail = detail


class BadRequestError(NodeError):
    """The request is wrong: a value, a limit or a name that cannot be."""

    code = 1


class UnknownIndicatorError(BadRequestError):
    """The table has no such indicator or field. Rankings, writes and the expressions of screens all raise it."""

    code = 2


class NotFoundError(NodeError):
    """An unknown table or topic, or a subject without rows."""

    code = 3


class UnauthenticatedError(NodeError):
    """No or wrong credentials."""

    code = 4


class ForbiddenError(NodeError):
    """The credentials do not allow the operation."""

    code = 5


class TooLargeError(NodeError):
    """The request, or what it would answer, is over a limit."""

    code = 6


class OverloadedError(NodeError):
    """A queue or limit of the node is full."""

    code = 7


class DeadlineError(NodeError, TimeoutError):
    """Time ran out, at the client or at the node."""

    code = 8


class NotMasterError(NodeError):
    """The node does not order writes, and no master was found in time."""

    code = 9


class UnavailableError(NodeError):
    """The node is starting or shutting down, or its cluster has no majority."""

    code = 10


class InternalError(NodeError):
    """A fault of the node."""

    code = 11


class UnsupportedError(NodeError):
    """An operation or version that the node does not speak."""

    code = 12


class ProtocolError(NodeError):
    """A message that breaks the protocol, of the node or of this client."""

    code = 13


class WrongClusterError(NodeError):
    """The node belongs to another cluster."""

    code = 14


class UnknownOutcomeError(NodeError):
    """The write was begun, and it is not known whether it was carried out."""

    code = 15


class DiskFullError(NodeError):
    """Too little disk space: nothing was written, and reads are answered."""

    code = 17


class UnknownNumberError(NodeError):
    """The numbers of subjects mean something else at the node. Clients then name the subjects by themselves."""

    code = 18


class CursorMismatchError(NodeError):
    """The stored cursor of a feed, which is the detail, is not the expected one."""

    code = 19


class ExpiredError(NodeError):
    """The cursor of a page is gone."""

    code = 20


_CLASSES = {kind.code: kind for kind in (*NodeError.__subclasses__(), UnknownIndicatorError)}


def refusal(code: int, message: str, detail: str = "") -> NodeError:
    """Returns the error for what a node answered."""
    unknown_name = code == BadRequestError.code and detail in ("unknown indicator", "unknown column")
    kind = UnknownIndicatorError if unknown_name else _CLASSES.get(code)
    if kind is None:
        error = NodeError(message or f"code {code}", detail)
        error.code = code
        return error
    return kind(message or (kind.__doc__ or "").partition(".")[0], detail)
