"""The writes: what Client.put and its siblings send. request.py has the queries.

Each function yields requests and is sent their results, as the long questions of request.py do. What does not
fit into one request is sent in parts, in order.
"""

from __future__ import annotations

import warnings
from typing import Any, Callable, Dict, Generator, Iterable, Iterator, List, Mapping, NamedTuple, Optional, Sequence, Union

from . import _answers as answers
from ._asked import Names, names
from ._calls import Request
from ._messages import REPORT, SUBJECT_UPDATE, TABLE, Message
from ._msgpack import Packed, pack
from .errors import Error, TooLargeError
from .table import Table
from .times import Time, bounds, date, day_of

#: What can be written: a Table, a DataFrame of pandas or polars, an Arrow table, a mapping from names to columns,
#: or rows as mappings.
Rows = Union[Table, Mapping[str, Sequence[Any]], Iterable[Mapping[str, Any]], Any]
Writing = Generator[Request[Any], Any, int]

# Bounds of a part: the reports or subjects of one request, and their bytes, which leaves room for the rest of it.
_PART_ROWS, _PART_BYTES = 65_536, 1_000_000

_KEEP_ALL = 7  # values of other columns, the period and the year

#: Columns of a table of reports that are no indicators. A name is that of the subject, which put_subjects writes.
_REPORT_COLUMNS = ("subject", "report_date", "report_type", "declare_date", "period", "year", "name")


class Removed(NamedTuple):
    """What was removed or moved, or would be."""

    reports: int
    values: int
    subjects: int
    indicators: int
    tables: int
    #: The applied index that shows it.
    applied: int


def put(rows: Rows, *, table: Union[str, int] = "", replace: bool = False) -> Writing:
    """Writes reports, and returns the applied index that shows them once they are durable.

    ``subject`` and ``report_date`` are required columns; ``report_type``, ``declare_date``, ``period`` and ``year`` may be
    there, and ``name`` is passed over. Every other column is an indicator of the table, by id or code; None and NaN
    are missing values. A stored report of the same subject, dates and type keeps the values of other columns, unless
    ``replace`` is set.

    What fits into one request, about a megabyte, takes effect all or none; more is written in parts, in order. No
    rows are no write, and return 0.
    """
    columns = columns_of(rows)
    if not columns:
        return 0
    ids = [name for name in columns if name not in _REPORT_COLUMNS]
    for required in _REPORT_COLUMNS[:2]:
        if required not in columns:
            raise ValueError(f"rows have no column {required!r}, only {', '.join(columns) or 'none'}")
    dates = _Dates()
    absent = [None] * len(columns["subject"])
    heads = zip(*(columns.get(name, absent) for name in _REPORT_COLUMNS[:6]))
    figures = zip(*(columns[name] for name in ids)) if ids else iter(lambda: (), None)

    def report(row: int) -> Packed:
        subject, report_date, kind, declared, period, year = next(heads)
        if report_date is None:
            raise ValueError("report_date is missing")
        fields = {
            "subject": _text(subject),
            "report_date": dates[report_date],
            "type": _text(kind),
            "declare_date": dates[declared],
            "period": _text(period),
            "year": year,
            "values": next(figures),
        }
        return _packed(REPORT, fields)

    fields = {"table": str(table), "ids": ids, "keep": 0 if replace else _KEEP_ALL}
    packed = [_numbered(report, row) for row in range(len(absent))]
    return (yield from _in_parts(packed, lambda part: Request("PUT", {**fields, "reports": part}, answers.index)))


def put_subjects(rows: Rows) -> Writing:
    """Creates and changes subjects, and returns the applied index that shows it.

    Each has a ``subject`` (its key) and whichever of these are to change: ``name``, ``status``, ``listing_date``,
    ``category``, ``topics`` (a list, which replaces all), ``tags`` (from kind to a text or a list of texts, each of which
    replaces those of its kind) or columns ``tag.KIND``, ``fiscal_year_end`` (a month), and ``effective``, the day from which
    on it counts. What is None or absent stays.
    """
    columns = columns_of(rows)
    if not columns:
        return 0
    unknown = [name for name in columns if name not in _SUBJECT_COLUMNS and not name.startswith("tag.")]
    if unknown or "subject" not in columns:
        raise ValueError(f"subjects have no column {unknown[0]!r}" if unknown else "rows have no column 'subject'")
    lines = list(zip(*columns.values()))
    packed = [_numbered(lambda row: _subject(dict(zip(columns, lines[row]))), row) for row in range(len(lines))]

    def shadowed(answer: Dict[str, Any], applied: int) -> int:
        if answer["subjects"]:
            some = ", ".join(answer["subjects"][:3])
            text = f"undated attributes are currently overridden by a dated version for {len(answer['subjects'])} subjects: {some}"
            warnings.warn(text, stacklevel=2)
        return applied

    return (yield from _in_parts(packed, lambda part: Request("PUT_SUBJECTS", {"subjects": part, "tell": 1}, shadowed)))


#: Attributes of a subject, in the order of the bits that say which of them are set.
_ATTRIBUTES = ("name", "status", "listing_date", "category", "topics", "tags", "fiscal_year_end")
_SUBJECT_COLUMNS = ("subject", "effective", *_ATTRIBUTES)


def _subject(row: Dict[str, Any]) -> Packed:
    tags = dict(row.get("tags") or {})
    for name, texts in row.items():
        if name.startswith("tag.") and texts is not None:
            tags[name[4:]] = texts
    fields: Dict[str, Any] = {name: row[name] for name in _ATTRIBUTES if row.get(name) is not None}
    if tags:
        fields["tags"] = [
            {"kind": kind, "text": text} for kind, texts in tags.items() for text in ([texts] if isinstance(texts, str) else texts or [""])
        ]
    if "topics" in fields:
        fields["topics"] = names(fields["topics"])
    if "listing_date" in fields and not isinstance(fields["listing_date"], str):
        fields["listing_date"] = day_of(date(fields["listing_date"]) or 0).isoformat()
    bits = sum(1 << bit for bit, name in enumerate(_ATTRIBUTES) if name in fields)
    return _packed(SUBJECT_UPDATE, {"key": _text(row["subject"]), "set": bits, "effective": date(row.get("effective")), **fields})


def put_tables(tables: Iterable[Mapping[str, Any]]) -> Writing:
    """Creates tables, and adds indicators to those that exist. It returns the applied index that shows them.

    Each has a ``name`` and ``indicators``, which are ids or mappings with ``id``, ``code``, ``title``, ``unit`` and ``kind`` (stock,
    ytd, flow, ratio or none); and perhaps a ``number``, ``default_report_type``, ``series`` and ``cadence`` (quarter, month or day).
    """
    packed = []
    for table in tables:
        indicators: List[Dict[str, Any]] = [{"id": i} if isinstance(i, str) else dict(i) for i in table.get("indicators", ())]
        for indicator in indicators:
            indicator["kind"] = _word("kind", indicator.get("kind"), answers.KINDS)
        cadence = _word("cadence", table.get("cadence"), answers.CADENCES)
        packed.append(_packed(TABLE, {**table, "indicators": indicators, "cadence": cadence}))
    applied: int = yield Request("PUT_TABLES", {"tables": packed}, answers.index)
    return applied


def _word(what: str, word: Optional[str], words: Sequence[str]) -> int:
    if (word or "") not in words:
        raise ValueError(f"{what} {word!r}: want {', '.join(words[1:])}")
    return words.index(word or "")


_REMOVABLE = {"reports": 1, "subjects": 2, "indicator": 3, "table": 4}


def remove(
    what: str,
    *,
    table: Union[str, int] = "",
    subjects: Optional[Names] = None,
    start: Optional[Time] = None,
    end: Optional[Time] = None,
    report_types: Names = (),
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
    conditions = (keys, start, end, declared_start, declared_end, undeclared or None, names(report_types) or None)
    if keys == []:
        raise ValueError("subjects is empty: nothing is deleted, because omitting the condition would delete everything")
    if what == "reports" and not all and conditions == (None,) * len(conditions):
        raise ValueError("without a condition, all reports of the table would be deleted: pass all=True to confirm")
    fields = {
        "kind": _REMOVABLE[what],
        "table": str(table),
        "subjects": keys,
        "range": bounds(start, end),
        "types": names(report_types),
        "declared": bounds(declared_start, declared_end),
        "undeclared": int(undeclared),
        "indicator": indicator,
        "dry": int(dry_run),
    }
    return Request("REMOVE", fields, _removed)


def rename(subject: str, to: str, *, dry_run: bool = False) -> Request[Removed]:
    """Gives a subject another key, in all tables. ``dry_run`` returns what would be moved."""
    return Request("RENAME", {"from": subject, "to": to, "dry": int(dry_run)}, _removed)


def _removed(answer: Dict[str, int], applied: int) -> Removed:
    reports, values, subjects, indicators, tables = (answer[name] for name in Removed._fields[:-1])
    return Removed(reports, values, subjects, indicators, tables, applied)


def columns_of(rows: Any) -> Dict[str, Sequence[Any]]:
    """Returns rows in any form as columns with None for what is missing."""
    if isinstance(rows, Table):
        columns: Dict[str, Sequence[Any]] = {name: column.items for name, column in rows._columns.items()}
    elif hasattr(rows, "notna"):  # pandas
        frame = rows.reset_index() if any(name is not None for name in rows.index.names) else rows
        columns = {str(name): _series(frame[name]) for name in frame.columns}
    elif hasattr(rows, "to_pydict"):  # Arrow
        columns = rows.to_pydict()
    elif hasattr(rows, "to_dict"):  # Polars
        columns = rows.to_dict(as_series=False)
    elif isinstance(rows, Mapping):
        columns = {name: list(column) for name, column in rows.items()}
    else:
        found = list(rows) if hasattr(rows, "__iter__") and not isinstance(rows, str) else [rows]
        for row in found:
            if not isinstance(row, Mapping):
                raise TypeError(f"{str(row)[:40]!r} is not a row: want a Table, a DataFrame, a dict of columns, or dicts")
        columns = {name: [row.get(name) for row in found] for name in dict.fromkeys(n for row in found for n in row)}
    sizes = {len(column) for column in columns.values()}
    if len(sizes) > 1:
        raise ValueError(f"the columns have different lengths: {', '.join(f'{n} {len(c)}' for n, c in columns.items())}")
    return columns


def _series(series: Any) -> List[Any]:
    if series.dtype.kind != "f":  # of floats NaN is missing on the wire too
        series = series.astype(object).where(series.notna(), None)
    return list(series.tolist())


class _Dates(Dict[Any, Optional[int]]):
    """The seconds of dates, each of which is read once."""

    def __missing__(self, time: Any) -> Optional[int]:
        self[time] = date(time)
        return self[time]


def _text(value: Any) -> str:
    if value is None or value != value:
        return ""
    if not isinstance(value, str):
        raise TypeError(f"{value!r} is not a string")
    return str(value)


def _packed(message: Message, fields: Dict[str, Any]) -> Packed:
    return Packed(pack(message.write(fields)))


def _numbered(make: Callable[[int], Packed], row: int) -> Packed:
    """Makes a row, and names it where it cannot be."""
    try:
        return make(row)
    except (ValueError, TypeError, OverflowError) as error:
        kind = TypeError if isinstance(error, TypeError) else ValueError
        raise kind(f"row {row}: {error}") from None


def _in_parts(packed: List[Packed], request: Callable[[List[Packed]], Request[int]]) -> Writing:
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


def _cut(packed: List[Packed]) -> Iterator[List[Packed]]:
    part: List[Packed] = []
    size = 0
    for row in packed:
        if part and (size + len(row) > _PART_BYTES or len(part) == _PART_ROWS):
            yield part
            part, size = [], 0
        part.append(row)
        size += len(row)
    if part:
        yield part
