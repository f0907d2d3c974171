"""Notices: remarks on a result, such as that its data is delayed (docs/reference/notices.md)."""

from __future__ import annotations

import inspect
import warnings
from dataclasses import dataclass, replace
from datetime import datetime, timezone
from typing import Any, Dict, Iterable, List, Optional, Sequence, Tuple, TypeVar

from ._text import printable
from .times import day_of

T = TypeVar("T")


@dataclass(frozen=True)
class Notice:
    """A notice of a result."""

    #: One of the stable codes of docs/reference/notices.md, such as stale. Later versions may add codes.
    code: str
    #: The number of affected subjects.
    count: int
    #: One sentence with the remedy.
    message: str

    def __str__(self) -> str:
        return printable(f"{self.code}: {self.message}")


@dataclass(frozen=True)
class Staleness:
    """Why a result or a watched page may be out of date (docs/reference/watches.md#delayed-data)."""

    #: node_behind, feed_stopped, data_late, watch_delayed or disconnected. Later versions may add codes.
    code: str
    #: The time, in UTC, from which changes may be missing.
    since: datetime
    #: One sentence for people.
    message: str


class NoticeWarning(UserWarning):
    """The warning of a notice. Its text begins with the code, so that a filter can select one:
    ``warnings.filterwarnings("ignore", "stale", kamaitachi.NoticeWarning)``."""

    def __init__(self, notice: Notice) -> None:
        super().__init__(notice)
        self.notice = notice


def notices_of(answer: Dict[str, Any]) -> Tuple[Notice, ...]:
    """Returns the notices of a response. The field "from" of a remedy is the argument ``start`` here."""
    return tuple(Notice(n["code"], n["count"], n["message"].replace("set from to", "set start to")) for n in answer.get("notices", ()))


def staleness_of(fields: Optional[Dict[str, Any]]) -> Optional[Staleness]:
    if not fields or not fields["code"]:
        return None
    return Staleness(fields["code"], datetime.fromtimestamp(fields["since"], timezone.utc), fields["message"])


def marked(result: T, stale: Optional[Staleness]) -> T:
    """Returns a result that says that its data is delayed, in its attribute stale and in a notice. It changes nothing if stale
    is None, or if the result has no such attribute."""
    if stale is None or not hasattr(result, "stale"):
        return result
    found: Any = result
    object.__setattr__(found, "stale", stale)  # a Performance is frozen
    object.__setattr__(found, "notices", merged([found.notices, [Notice(stale.code, 0, stale.message)]]))
    return result


def merged(pages: Iterable[Sequence[Notice]]) -> Tuple[Notice, ...]:
    """Returns the first notice of each code."""
    found: Dict[str, Notice] = {}
    for page in pages:
        for notice in page:
            found.setdefault(notice.code, notice)
    return tuple(found.values())


def of_dates(dates: Sequence[int], notices: Sequence[Sequence[Notice]]) -> Tuple[Notice, ...]:
    """Summarises the notices of a back-test: for each code, that with the largest count."""
    by_code: Dict[str, List[Tuple[int, Notice]]] = {}
    for date, of_date in zip(dates, notices):
        for notice in of_date:
            by_code.setdefault(notice.code, []).append((date, notice))
    summary = []
    for found in by_code.values():
        date, worst = max(found, key=lambda one: one[1].count)
        summary.append(replace(worst, message=f"at {len(found)} of {len(dates)} dates, such as {day_of(date)}: {worst.message}"))
    return tuple(summary)


def warn(result: object) -> None:
    """Issues a warning for each notice of a result."""
    for notice in getattr(result, "notices", ()):
        warn_caller(NoticeWarning(notice))


def warn_caller(warning: Warning) -> None:
    """Issues a warning that is attributed to the first caller outside this package."""
    level, frame = 1, inspect.currentframe()
    while frame is not None and frame.f_globals.get("__package__") == __package__:
        level, frame = level + 1, frame.f_back
    warnings.warn(warning, stacklevel=level)
