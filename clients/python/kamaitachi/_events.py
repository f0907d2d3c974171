"""The pages and events of a watch (protocol/SPEC.md, 4.12), without sockets."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, Callable, Dict, List, NamedTuple, Optional, Tuple

from ._notices import Staleness, staleness_of
from .errors import ProtocolError
from .table import Table

Fields = Dict[str, Any]

HEARTBEAT, PAGE, CHANGE = 0, 1, 2  # kinds of events
_ENTERED, _LEFT, _CHANGED = 1, 2, 8  # in "is" of a RowChange
_LISTS = {1: "texts", 3: "sets"}  # that hold the values of a column, by its type; the default is "numbers"


@dataclass(frozen=True)
class RowChange:
    """What happened to one row of a watched page. Positions count from 0."""

    subject: str
    #: The position in the previous page; None = the row has entered.
    before: Optional[int]
    #: The position in the current page; None = the row has left.
    after: Optional[int]
    #: Whether its order relative to the other rows has changed. A row that only shifts is not listed.
    moved: bool = False
    #: Whether one of its values has changed.
    changed: bool = False


@dataclass(frozen=True)
class WatchEvent:
    """One change of a watched page."""

    #: The applied index at which the query returns ``page``. It never decreases.
    index: int
    #: The current page.
    page: Table = field(repr=False)
    #: Whether ``page`` replaces what came before, without ``changes``: at first, and when its columns or ``renamed`` have changed.
    reset: bool
    #: The rows that left, then those that entered, moved or changed. It is empty if only ``stale`` or the counts have changed.
    changes: Tuple[RowChange, ...]
    #: Set while the page may be out of date. There is an event when that begins, and when it ends.
    stale: Optional[Staleness] = None

    @property
    def entered(self) -> List[str]:
        """The subjects that are new on the page."""
        return [c.subject for c in self.changes if c.before is None]

    @property
    def left(self) -> List[str]:
        """The subjects that are no longer on the page."""
        return [c.subject for c in self.changes if c.after is None]

    @property
    def moved(self) -> List[str]:
        """The subjects that have passed others or fallen behind them."""
        return [c.subject for c in self.changes if c.moved]

    @property
    def changed(self) -> List[str]:
        """The subjects that have stayed, with other values."""
        return [c.subject for c in self.changes if c.changed]


class _Row(NamedTuple):
    head: Fields  # a ScreenRow
    values: Tuple[Any, ...]

    @property
    def key(self) -> Tuple[str, str]:
        """Identifies the row: with top_per, a subject can have one in each of its groups."""
        return self.head["subject"], self.head["group"]


@dataclass(frozen=True)
class Page:
    """A ScreenResult by rows. Pages are equal whatever their indexes."""

    counts: Fields
    columns: List[Tuple[str, int]]  # names and types
    rows: List[_Row]
    index: int = field(compare=False)
    stale: Optional[Staleness] = None
    renamed: Tuple[Fields, ...] = ()  # only a whole page changes them

    def fields(self) -> Fields:
        """Returns the page as a ScreenResult."""
        columns = [
            {"name": name, "type": kind, "numbers": [], _LISTS.get(kind, "numbers"): [row.values[i] for row in self.rows]}
            for i, (name, kind) in enumerate(self.columns)
        ]
        return {**self.counts, "rows": [row.head for row in self.rows], "columns": columns, "renamed": self.renamed}


def _page(event: Fields, index: int) -> Page:
    data = event["data"]
    lists = [column[_LISTS.get(column["type"], "numbers")] for column in data["columns"]]
    if any(len(values) != len(data["rows"]) for values in lists):
        raise ProtocolError(f"malformed watch event: a column does not have {len(data['rows'])} values")
    rows = [_Row(head, tuple(values)) for head, *values in zip(data["rows"], *lists)]
    counts = {name: data.get(name, 0) for name in ("total", "kept", "universe", "left_out")}
    columns = [(column["name"], column["type"]) for column in data["columns"]]
    return Page(counts, columns, rows, index, staleness_of(event.get("stale")), tuple(data.get("renamed", ())))


def applied(old: Optional[Page], event: Fields, index: int) -> Page:
    """Returns the page after an event of the node; old is None before the first one."""
    kind = event["kind"]
    if kind == PAGE:
        return _page(event, index)
    if old is None or kind not in (HEARTBEAT, CHANGE):
        raise ProtocolError(f"malformed watch event: unexpected kind {kind}")
    if kind == HEARTBEAT:
        return old
    data = _page(event, index)
    sent, unlisted, placed = iter(data.rows), dict(enumerate(old.rows)), {}
    try:
        for change in event["changes"]:
            row = next(sent) if change["is"] & _ENTERED else unlisted.pop(change["from"])
            if not change["is"] & _LEFT:
                placed[change["to"]] = next(sent) if change["is"] & _CHANGED else row
        rest = iter(unlisted.values())
        rows = [placed[at] if at in placed else next(rest) for at in range(len(placed) + len(unlisted))]
    except (KeyError, StopIteration):
        raise ProtocolError("malformed watch event: a change does not fit the page") from None
    if data.rows and data.columns != old.columns:
        raise ProtocolError("malformed watch event: its rows do not have the columns of the page")
    return Page(data.counts, old.columns, rows, index, data.stale, old.renamed)


def difference(old: Optional[Page], new: Page, read: Callable[[Fields, int], Table]) -> WatchEvent:
    """Returns the event that leads from one page to another. read makes a table of a ScreenResult."""
    table = read(new.fields(), new.index)
    if old is None or (old.columns, old.renamed) != (new.columns, new.renamed):
        return WatchEvent(new.index, table, True, (), new.stale)
    positions = {row.key: at for at, row in enumerate(old.rows)}
    before = [positions.pop(row.key, None) for row in new.rows]
    changed = [at is not None and old.rows[at] != row for at, row in zip(before, new.rows)]
    stays = _stable(before, changed, len(old.rows))
    changes = [RowChange(subject, at, None) for (subject, _), at in positions.items()]
    for to, (row, at) in enumerate(zip(new.rows, before)):
        if changed[to] or not stays[to]:
            changes.append(RowChange(row.key[0], at, to, at is not None and not stays[to], changed[to]))
    return WatchEvent(new.index, table, False, tuple(changes), new.stale)


def _stable(before: List[Optional[int]], changed: List[bool], old_rows: int) -> List[bool]:
    """Chooses the rows that keep their relative order: the heaviest increasing subsequence of the old positions. An unchanged
    row outweighs all changed ones, so when two rows swap, the one whose value changed is the one that moved."""
    tree = [(0, -1)] * (old_rows + 1)  # a Fenwick tree of the heaviest chain, as its weight and last row, by old position

    def heaviest(below: int) -> Tuple[int, int]:
        best = (0, -1)
        while below > 0:
            best, below = max(best, tree[below]), below - (below & -below)
        return best

    previous = [-1] * len(before)
    for to, at in enumerate(before):
        if at is None:
            continue
        weight, previous[to] = heaviest(at)
        chain, i = (weight + (1 if changed[to] else 1 + len(before)), to), at + 1
        while i <= old_rows:
            tree[i], i = max(tree[i], chain), i + (i & -i)
    stays, last = [False] * len(before), heaviest(old_rows)[1]
    while last >= 0:
        stays[last], last = True, previous[last]
    return stays
