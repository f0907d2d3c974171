"""The writes: what Client.put and its siblings send. request.py has the queries.

Each function yields requests and is sent their results, as the long questions of request.py do. What does not
fit into one request is sent in parts, in order.
"""

from __future__ import annotations

import datetime as dt
import warnings
from itertools import accumulate, takewhile
from typing import Any, Callable, Dict, Generator, Iterable, Iterator, List, Mapping, NamedTuple, Optional, Sequence, Tuple, Union

from . import _answers as answers
from . import _attributes as attributes
from . import _formulas as formulas
from . import _settings as settings
from ._asked import Names, names
from ._calls import Request
from ._create import prepare_table
from ._distinct import distinct, numbered
from ._frames import columns_of, given_columns
from ._lists import Lists
from ._market import in_market
from ._messages import SUBJECT_UPDATE, TABLE, Message
from ._msgpack import Packed, array_of, pack
from ._reports import REPORT_COLUMNS, Reports
from .errors import Error, ForbiddenError, TooLargeError
from .table import Table
from .times import Time, bounds

#: What can be written: a Table, a DataFrame of pandas or polars, an Arrow table, a mapping from names to columns,
#: or rows as mappings.
Rows = Union[Table, Mapping[str, Sequence[Any]], Iterable[Mapping[str, Any]], Any]
Writing = Generator[Request[Any], Any, int]

# Bounds of a part: the reports or subjects of one request, and their bytes, which leaves room for the rest of it.
_PART_ROWS, _PART_BYTES = 65_536, 1_000_000

_KEEP_ALL = 7  # values of other columns, the period and the year


class Removed(NamedTuple):
    """What was removed or moved, or would be."""

    reports: int
    values: int
    subjects: int
    indicators: int
    tables: int
    #: The applied index that shows it.
    applied: int


def put(
    rows: Rows, *, table: Union[str, int] = "", replace: bool = False, create: bool = False, cadence: str = "", skip_empty: bool = False
) -> Writing:
    """Writes reports, and returns the applied index that shows them once they are durable.

    ``subject`` and ``report_date`` are required columns; ``report_type``, ``declare_date``, ``period`` and ``year`` are
    optional. The columns of ``put_subjects``, such as ``name``, ``topics`` and ``tag.KIND``, update the subjects, and
    ``replace`` applies to their topics too. Every other column is an indicator of the table, by id or code; None, NaN and pandas' NA are missing
    values. A stored report of the same subject, dates and type keeps the values of other columns, unless ``replace`` is
    set. ``create`` adds indicators for unknown columns, and the table if it is unknown. ``skip_empty`` writes no report for a row
    without any value, in a table of any cadence; its attributes still apply.

    The ``date`` of a panel serves as ``report_date``. ``cadence`` is that of the table: "day", "month", or "quarter", which a new
    table has by default. Without it, daily rows for a table that is not daily raise a warning.

    Reports that fit into one request, about a megabyte, take effect all or none; more are written in parts, in order.
    Subjects are updated after the reports. Returns 0 if there is nothing to write.

    Different rows for one report raise ValueError, and so does a time of day without a zone, unless the table has a market
    zone, in which it is local. If such a table is daily, a report date with a time is stored as its day in the zone, and the
    latest time of a day wins. In other tables a time is stored on the day of its own offset. A daily table skips rows without any
    value. The node rejects a correction that lacks its ``declare_date``, and a new code that differs from another only in zeros.
    """
    columns = given_columns(rows)
    if not columns:
        return 0
    if "report_date" not in columns and "date" in columns:
        columns["report_date"] = columns.pop("date")
    elif "date" in columns and any(isinstance(value, dt.date) for value in distinct("date", columns["date"]).values.values()):
        raise TypeError("columns 'date' and 'report_date' both have dates: drop the one that should not date the reports")
    for required in REPORT_COLUMNS[:2]:
        if required not in columns:
            raise ValueError(f"rows have no column {required!r}, only {', '.join(columns) or 'none'}")
    settings.word("cadence", cadence, answers.CADENCES)
    given = {name: list(distinct(name, column)) for name, column in columns.items() if attributes.describes_subject(name)}
    described = attributes.subject_columns(given)
    ids = [name for name in columns if name not in REPORT_COLUMNS and name not in described]
    # Every row is converted before the first write, so that an invalid one leaves nothing behind.
    reports = Reports(columns, ids, skip_empty)
    packed = yield from reports.packed(str(table))
    updates = _subject_updates(attributes.changes(reports.subjects, given, described), replace)

    applied = yield from prepare_table(str(table), ids if create else None, cadence, reports.dates.are_daily())
    fields = {"table": str(table), "ids": ids, "keep": 0 if replace else _KEEP_ALL}
    applied = (yield from _in_parts(packed, lambda part: Request("PUT", {**fields, "reports": array_of(part)}, answers.index))) or applied
    try:
        return (yield from _update_subjects(updates)) or applied
    except Error as error:
        # Query results have a name column, and a user who is restricted to tables may write them back.
        if isinstance(error, ForbiddenError) and described == ["name"]:
            warnings.warn(f"the reports are written, but column 'name' is not: {error}", stacklevel=2)
            return applied
        error.message += f"; the reports are written, but updating their subjects ({', '.join(described)}) failed"
        raise


def put_subjects(rows: Rows, *, replace: bool = False, reuse_keys: bool = False) -> Writing:
    """Creates and changes subjects, and returns the applied index that shows it.

    Each has a ``subject`` (its key) and whichever of these are to change: ``name``, ``status``, ``listing_date``,
    ``category``, ``topics`` (a list), ``tags`` (from kind to a text or a list of texts, each of which
    replaces those of its kind) or columns ``tag.KIND``, ``fiscal_year_end`` (a month), and ``effective``, the day from which
    on it counts. What is None or absent stays.

    Topics are added, and stored memberships keep their dates. With ``replace`` or ``effective``, the topics of a subject's rows
    are its whole list. It warns before it writes if rows replace each other's tags.

    The former key of a renamed subject is rejected, unless ``reuse_keys`` says that a new company has taken it.
    """
    columns = columns_of(rows)
    if not columns:
        return 0
    unknown = [name for name in columns if name != "subject" and not attributes.describes_subject(name)]
    if unknown or "subject" not in columns:
        raise ValueError(f"subjects have no column {unknown[0]!r}" if unknown else "rows have no column 'subject'")
    updates = _subject_updates(enumerate(dict(zip(columns, values)) for values in zip(*columns.values())), replace)
    return (yield from _update_subjects(updates, reuse_keys))


def _subject_updates(rows: Iterable[Tuple[int, Dict[str, Any]]], replace: bool) -> List[bytes]:
    """Returns the packed updates of numbered rows, and warns of the tags that they take from each other."""
    packed: List[bytes] = []
    lists = Lists(replace)
    for row, values in rows:
        try:
            update = attributes.update(values)
            lists.complete(update)
            packed.append(_packed(SUBJECT_UPDATE, update))
        except (ValueError, TypeError, OverflowError) as error:
            raise numbered(row, error) from None
    lists.warn()
    return packed


def _update_subjects(updates: List[bytes], reuse_keys: bool = False) -> Writing:
    def shadowed(answer: Dict[str, Any], applied: int) -> int:
        if answer["subjects"]:
            some = ", ".join(answer["subjects"][:3])
            message = f"undated attributes are currently overridden by a dated version for {len(answer['subjects'])} subjects: {some}"
            warnings.warn(message, stacklevel=2)
        return applied

    def request(part: List[bytes]) -> Request[int]:
        fields = {"subjects": part, "tell": 1, "reuse_keys": int(reuse_keys)}
        return Request("PUT_SUBJECTS", fields, shadowed)

    return (yield from _in_parts(updates, request))


def put_tables(tables: Iterable[Mapping[str, Any]]) -> Writing:
    """Creates tables, and adds indicators to those that exist. It returns the applied index that shows them.

    Each has a ``name`` and ``indicators``, which are ids or mappings with ``id``, ``code``, ``title``, ``unit`` and ``kind`` (stock,
    ytd, flow, ratio or none); and perhaps a ``number``, ``default_report_type``, ``series`` and ``cadence`` (quarter, month or day).

    The settings of a table are ``keep`` (``"10y"`` deletes older reports, now and later; ``expired`` counts them first),
    ``report_types`` (for queries that name none, the preferred one first), ``amendments`` (merge or replace) and ``splits``
    (``"px.split"``); ``"none"`` clears one. An indicator may have ``per_share`` or ``shares``. What is absent stays as it is.
    ``placement`` (everywhere or split) says whether each shard holds only its own subjects' reports; with several shards, split is final.
    ``market_zone`` (``"America/New_York"``) is the zone whose calendar days the table has. With ``local_midnights`` (True or False),
    it stores report dates as those days whatever its cadence. ``rows_table`` of table 1 is the table that ``/data/v1`` uses in its place.
    ``overdue`` (``"30d"`` or ``"never"``) is the age above which a report is no longer current in screens. With ``forecasts`` (True or
    False), queries without a date see the future reports of a daily table.

    An indicator may have a display ``format``. One that exists keeps its title and unit unless it has ``"update": True``.
    ``formulas`` are mappings with ``id``, ``expression`` and the texts of ``define``; those of one write may refer to each other.
    """
    written = []
    for table in tables:
        indicators: List[Dict[str, Any]] = [{"id": i} if isinstance(i, str) else dict(i) for i in table.get("indicators", ())]
        for indicator in indicators:
            indicator["kind"] = settings.word("kind", indicator.get("kind"), answers.KINDS)
            indicator["per_share"] = settings.flag(indicator, "per_share")
            indicator["shares"] = settings.flag(indicator, "shares")
            indicator["set"] = formulas.changed_texts(indicator)
        written.append({**table, "indicators": indicators, **settings.encoded(table)})
    needs = settings.needed_feature(written)
    applied: int = yield Request("PUT_TABLES", {"tables": [_packed(TABLE, fields) for fields in written]}, answers.index, needs=needs)
    yield from formulas.warn_of_kept_texts(written, applied)
    return applied


_REMOVABLE = {"reports": 1, "subjects": 2, "indicator": 3, "table": 4}


@in_market
def remove(
    what: str,
    *,
    table: Union[str, int] = "",
    subjects: Optional[Names] = None,
    start: Optional[Time] = None,
    end: Optional[Time] = None,
    report_types: Optional[Names] = None,
    declared_start: Optional[Time] = None,
    declared_end: Optional[Time] = None,
    undeclared: bool = False,
    all: bool = False,
    indicator: str = "",
    dry_run: bool = False,
) -> Request[Removed]:
    """Deletes ``"reports"`` of a table, whole ``"subjects"``, an ``"indicator"`` of a table, or a ``"table"``.

    Reports go when they meet all conditions; without any, ``all=True`` is required. ``dry_run`` returns what would go.
    """
    if what not in _REMOVABLE:
        raise ValueError(f"what is {what!r}: want {', '.join(_REMOVABLE)}")
    keys = None if subjects is None else names(subjects)
    types = None if report_types is None else names(report_types)
    conditions = (keys, start, end, declared_start, declared_end, undeclared or None, types)
    for name, listed in (("subjects", keys), ("report_types", types)):
        if listed == []:
            raise ValueError(f"{name} is empty: nothing is deleted, because omitting the condition would delete everything")
    if what == "reports" and not all and conditions == (None,) * len(conditions):
        raise ValueError("without a condition, all reports of the table would be deleted: pass all=True to confirm")
    fields = {
        "kind": _REMOVABLE[what],
        "table": str(table),
        "subjects": keys,
        "range": bounds(start, end),
        "types": types,
        "declared": bounds(declared_start, declared_end),
        "undeclared": int(undeclared),
        "indicator": indicator,
        "dry": int(dry_run),
    }
    return Request("REMOVE", fields, _removed)


def rename(subject: str, to: str, *, dry_run: bool = False, join: bool = False, reuse_keys: bool = False) -> Request[Removed]:
    """Gives a subject another key, in all tables. ``dry_run`` returns what would be moved.

    ``join`` merges it into the existing subject ``to``, and fails if both have a report of the same identity.
    ``reuse_keys`` allows ``to`` to be a former key of another subject. Reads still find the subject by its old key.
    """
    fields = {"from": subject, "to": to, "dry": int(dry_run), "join": int(join), "reuse_keys": int(reuse_keys)}
    return Request("RENAME", fields, _removed)


def _removed(answer: Dict[str, int], applied: int) -> Removed:
    reports, values, subjects, indicators, tables = (answer[name] for name in Removed._fields[:-1])
    return Removed(reports, values, subjects, indicators, tables, applied)


def _packed(message: Message, fields: Dict[str, Any]) -> Packed:
    return Packed(pack(message.write(fields)))


def _in_parts(packed: List[bytes], request: Callable[[List[bytes]], Request[int]]) -> Writing:
    """Sends what is packed in parts that a node accepts, smaller ones where its limit is smaller."""
    parts = list(_cut(packed))[::-1]
    applied = done = 0
    while parts:
        part = parts.pop()
        try:
            applied = yield request(part)
            done += len(part)
        except TooLargeError as error:
            if not error.unsent or len(part) == 1:
                raise
            parts += [part[len(part) // 2 :], part[: len(part) // 2]]
        except Error as error:
            if done:
                error.message += f"; the first {done} of {len(packed)} rows are written"
            raise
    return applied


def _cut(packed: List[bytes]) -> Iterator[List[bytes]]:
    first = 0
    while first < len(packed):
        rows = packed[first : first + _PART_ROWS]
        count = len(list(takewhile(_PART_BYTES.__ge__, accumulate(map(len, rows))))) or 1
        yield rows[:count]
        first += count
