"""The client of Kamaitachi, a cache for indicator time series of subjects.

::

    import kamaitachi

    with kamaitachi.Client("127.0.0.1:7080") as client:
        largest = client.snapshot("revenue, net_profit", topic="us_listed", field="revenue", limit=5)
        print(largest)
        frame = largest.to_pandas()

kamaitachi.local starts a private node, and returns its client. AsyncClient has the same methods for asyncio. README.md has more examples.
"""

from . import errors, request
from ._events import RowChange, WatchEvent
from ._local import LocalClient, local
from ._notices import Notice, NoticeWarning, Staleness
from ._panel_table import Panel
from ._returns import Performance
from ._settings import Expired
from ._undo import Import, Undone
from ._version import __version__
from ._writes import Removed
from .aio import AsyncClient
from .client import Client
from .errors import (
    BadRequestError,
    ClosedError,
    ConnectionLostError,
    DataChangedError,
    DeadlineError,
    DiskFullError,
    Error,
    ForbiddenError,
    ForeignServerError,
    ImportFailedError,
    InternalError,
    NodeError,
    NotFoundError,
    NotMasterError,
    OverloadedError,
    ProtocolError,
    StartError,
    TooLargeError,
    UnauthenticatedError,
    UnavailableError,
    UnguardedError,
    UnknownIndicatorError,
    UnknownOutcomeError,
    UnreachableError,
    UnsupportedError,
    WrongClusterError,
)
from .table import Row, Table

__all__ = [
    "AsyncClient",
    "BadRequestError",
    "Client",
    "ClosedError",
    "ConnectionLostError",
    "DataChangedError",
    "DeadlineError",
    "DiskFullError",
    "Error",
    "Expired",
    "ForbiddenError",
    "ForeignServerError",
    "Import",
    "ImportFailedError",
    "InternalError",
    "LocalClient",
    "NodeError",
    "NotFoundError",
    "NotMasterError",
    "Notice",
    "NoticeWarning",
    "OverloadedError",
    "Panel",
    "Performance",
    "ProtocolError",
    "Removed",
    "Row",
    "RowChange",
    "Staleness",
    "StartError",
    "Table",
    "TooLargeError",
    "UnauthenticatedError",
    "UnavailableError",
    "Undone",
    "UnguardedError",
    "UnknownIndicatorError",
    "UnknownOutcomeError",
    "UnreachableError",
    "UnsupportedError",
    "WatchEvent",
    "WrongClusterError",
    "__version__",
    "errors",
    "local",
    "request",
]
