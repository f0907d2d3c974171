"""Makes tables of the answers of the protocol (protocol/SPEC.md, 4.4 and 4.5)."""

from __future__ import annotations

from collections import defaultdict
from typing import Any, Callable, Dict, List, Optional, Sequence, TypeVar

from ._columns import Column, Numbers, Times, numbers, texts
from ._messages import MAX_ROWS
from ._notices import notices_of, of_dates
from .errors import ProtocolError
from .table import Table, joined
from .times import DAY, MAX_TIME, MIN_TIME

T = TypeVar("T")

_SHOWS_MORE = 16  # in "with": rows follow behind the page

# What rows say of their reports is no column of values (SPEC.md, 4.1).
_ROW_FIELDS = frozenset(("report_date", "end_date", "declare_date", "report_type", "period", "year", "name"))

KINDS = ("", "stock", "ytd", "flow", "ratio", "none")
CADENCES = ("", "quarter", "month", "day")


def renamed_of(answer: Dict[str, Any]) -> Dict[str, str]:
    """Returns the current keys of a response by the former keys that its request has listed."""
    return {entry["from"]: entry["to"] for entry in answer.get("renamed", ())}


def result(ids: Sequence[str]) -> Callable[[Dict[str, Any], int], Table]:
    """Returns the reader of a Result whose columns are the ids of the query; none = the answer names them."""
    asked = [name for name in dict.fromkeys(ids) if name and name not in _ROW_FIELDS]

    def read(answer: Dict[str, Any], applied: int) -> Table:
        names = asked if ids else answer["ids"]
        rows = answer["rows"]
        columns = _heads(answer)
        columns.update(_values(answer, names))
        table = Table(columns, rows)
        table.applied, table.more = applied, bool(answer["with"] & _SHOWS_MORE)
        table.notices, table.renamed = notices_of(answer), renamed_of(answer)
        if not ids:
            table.total = answer["total"]
        return table

    return read


def _heads(answer: Dict[str, Any]) -> Dict[str, Column]:
    """Returns the columns that say whose and which reports the rows are."""
    rows, subjects, groups = answer["rows"], answer["subjects"], answer["groups"]
    if rows > MAX_ROWS or (groups and sum(groups) != rows) or len(subjects) not in (rows, len(groups)):
        raise _wrong(f"{rows} rows of {len(subjects)} subjects in {len(groups)} groups")

    def of_each_row(values: List[T]) -> List[T]:
        if len(values) != len(subjects):
            raise _wrong(f"{len(values)} attributes of {len(subjects)} subjects")
        if len(subjects) == rows:
            return values
        return [value for value, size in zip(values, groups) for _ in range(size)]

    columns: Dict[str, Column] = {"subject": texts(of_each_row(subjects))}
    if answer["attributes"] is not None:
        columns["name"] = texts(of_each_row(answer["attributes"]["names"]))
    heads = answer["heads"]
    if heads is not None:
        if any(len(column) != rows for column in heads.values()):
            raise _wrong(f"the head columns do not have {rows} rows")
        columns["report_date"] = _times(heads["report_dates"])
        columns["report_type"] = texts(heads["types"])
        columns["declare_date"] = _times(heads["declare_dates"])
        columns["period"] = texts(heads["periods"])
        columns["year"] = Column("whole", heads["years"])
    return columns


def _times(values: Sequence[Optional[int]]) -> Times:
    for seconds in values:
        if seconds is not None and not MIN_TIME <= seconds <= MAX_TIME:
            raise _wrong(f"time {seconds} is outside the years 1 to 9999")
    return Times("time", list(values))


def _values(answer: Dict[str, Any], names: Sequence[str]) -> Dict[str, Column]:
    rows, missing = answer["rows"], answer["missing"]
    size = 8 * rows
    if len(answer["values"]) != size * len(names) or (missing and len(missing) != (rows * len(names) + 7) // 8):
        raise _wrong(f"{len(answer['values'])} bytes of values for {rows} rows of {len(names)} columns")
    wire = memoryview(answer["values"])
    return {
        name: numbers(wire[size * i : size * (i + 1)], missing, rows * i)
        for i, name in enumerate(names)
        if name  # an indicator that was deleted has none
    }


def _wrong(what: str) -> ProtocolError:
    return ProtocolError(f"malformed result: {what}")


def screen(grouped: bool, offset: int = 0) -> Callable[[Dict[str, Any], int], Table]:
    """Returns the reader of a ScreenResult."""

    def read(answer: Dict[str, Any], applied: int) -> Table:
        rows = answer["rows"]
        columns: Dict[str, Column] = {
            name: texts([row[name] for row in rows]) for name in ("subject", "name", "group")[: 3 if grouped else 2]
        }
        columns.update(_screened_columns(answer["columns"], len(rows)))
        table = _listing(columns, len(rows), applied)
        table.total = answer["total"]
        table.about = {"kept": answer["kept"], "universe": answer["universe"]}
        table.left_out = answer.get("left_out", 0)
        table.unknown = answer.get("unknown", 0)  # the page of a watch has neither this nor formats
        table._formats = {column["name"]: text for column, text in zip(answer["columns"], answer.get("formats", ()))}
        table.more = max(offset, 0) + len(rows) < answer["kept"]
        table.notices, table.renamed = notices_of(answer), renamed_of(answer)
        return table

    return read


def screen_at_dates(dates: Sequence[int], grouped: bool, offset: int = 0) -> Callable[[Any, int], Table]:
    """Returns the reader of the ScreenResults of a back-test."""
    read_one = screen(grouped, offset)

    def read(found: Any, applied: int) -> Table:
        tables = [read_one(answer, answer.get("applied", applied)) for answer in (found if isinstance(found, list) else [found])]
        table = _of_dates(dates, tables, ("kept", "universe"), applied)
        table.unknown_by_date = [date.unknown for date in tables]
        return table

    return read


def _of_dates(dates: Sequence[int], tables: List[Table], counts: Sequence[str], applied: int) -> Table:
    """Joins the results of many dates. counts are the items of their ``about``."""
    days = [date - date % DAY if date % DAY == DAY - 1 else date for date in dates]
    at = [day for day, table in zip(days, tables) for _ in range(len(table))]
    rows = joined(tables)
    table = _listing({"at": _times(at), **{n: c for n, c in rows._columns.items() if n != "at"}}, len(rows), applied)
    columns = {"at": _times(days), "total": Column("whole", [table.total for table in tables])}
    columns.update({name: Column("whole", [table.about[name] for table in tables]) for name in counts})
    table.dates = _listing(columns, len(days), applied)
    table.notices = of_dates(dates, [date.notices for date in tables])
    table._formats, table.renamed = rows._formats, rows.renamed
    table.left_out_by_date = [date.left_out for date in tables]
    table.more = any(date.more for date in tables)
    table._indexes, table._rows_by_date = [date.applied for date in tables], [len(date) for date in tables]
    return table


def groups(answer: Dict[str, Any], applied: int, offset: int = 0) -> Table:
    """Reads a GroupList."""
    if dates := answer.get("dates"):
        found, n = answer["date_columns"], len(answer["date_columns"]) // len(dates)
        tables = [groups({**date, "columns": found[i * n : (i + 1) * n]}, applied, offset) for i, date in enumerate(dates)]
        return _of_dates([date["at"] for date in dates], tables, ("groups", "ungrouped", "universe"), applied)
    rows = len(answer["names"])
    columns = {"group": texts(answer["names"]), **_screened_columns(answer["columns"], rows)}
    table = _listing(columns, rows, applied)
    table.total, table.left_out = answer["total"], answer.get("left_out", 0)
    table.about = {name: answer[name] for name in ("groups", "ungrouped", "universe")}
    table.more = max(offset, 0) + rows < answer["groups"]
    table.notices = notices_of(answer)
    return table


def explanation(answer: Dict[str, Any], applied: int) -> Table:
    """Reads an Explanation."""
    parts = answer["parts"]
    values = _screened_columns([{**part["value"], "name": str(i)} for i, part in enumerate(parts)], 1)
    columns = {
        "in": texts([part["in"] for part in parts]),
        "expression": texts([part["value"]["name"] for part in parts]),
        "value": Column("mixed", [column.items[0] for column in values.values()]),
        "failed": Column("truth", [part["failed"] != 0 for part in parts]),
        "report_date": _times([part["report_date"] for part in parts]),
        "declare_date": _times([part["declare_date"] for part in parts]),
        "depth": Column("whole", [part["depth"] for part in parts]),
    }
    table = _listing(columns, len(parts), applied)
    table.about = {name: answer["is"] >> bit & 1 for bit, name in enumerate(("member", "reported", "passes"))}
    table.excluded_by = answer["excluded_by"] or None
    return table


def _screened_columns(found: List[Dict[str, Any]], rows: int) -> Dict[str, Column]:
    columns = {}
    for column in found:
        values = _screened(column)
        if len(values.stored) != rows:
            raise _wrong(f"column {column['name']!r} has {len(values.stored)} values for {rows} rows")
        columns[column["name"]] = values
    return columns


def _screened(column: Dict[str, Any]) -> Column:
    kind, found = column["type"], column["numbers"]
    if kind == 0:
        return Numbers("number", [float("nan") if v is None else v for v in found])
    if kind == 1:
        return texts(column["texts"])
    if kind == 2:
        return _times([None if v is None else int(v) * DAY if abs(v) < MAX_TIME else MAX_TIME + 1 for v in found])
    if kind == 3:
        return Column("texts", [group["texts"] or None for group in column["sets"]])
    if kind == 4:
        return Column("truth", [None if v is None else v != 0 for v in found])
    raise _wrong(f"column {column['name']!r} has type {kind}")


def subjects(answer: Dict[str, Any], applied: int) -> Table:
    """Reads a SubjectList. Each kind of tag has a column."""
    found = answer["subjects"]
    columns = {"subject": texts([s["key"] for s in found])}
    for name in ("name", "status", "listing_date", "category"):
        columns[name] = texts([s[name] for s in found])
    columns["fiscal_year_end"] = Column("whole", [s["fiscal_year_end"] or None for s in found])
    columns["topics"] = Column("texts", [s["topics"] or None for s in found])
    by_kind: Dict[str, List[Any]] = defaultdict(lambda: [None] * len(found))
    for row, subject in enumerate(found):
        for tag in subject["tags"]:
            column = by_kind[tag["kind"]]
            if column[row] is None:
                column[row] = [tag["text"]]
            else:
                column[row].append(tag["text"])
    for kind in sorted(by_kind):
        columns[f"tag.{kind}"] = Column("texts", by_kind[kind])
    return _listing(columns, len(found), applied)


def values(answer: Dict[str, Any], applied: int) -> Table:
    """Reads a ValueList."""
    found = answer["values"]
    columns = {"value": texts([v["value"] for v in found]), "subjects": Column("whole", [v["subjects"] for v in found])}
    return _listing(columns, len(found), applied)


def catalog(answer: Dict[str, Any], applied: int) -> Table:
    """Reads a Catalog: a row for each indicator that was not deleted."""
    found = [(t, i) for t in answer["tables"] for i in t["indicators"] if not i["retired"]]
    columns = {
        "table": Column("whole", [t["number"] for t, _ in found]),
        "name": texts([t["name"] for t, _ in found]),
        **{name: texts([i[name] for _, i in found]) for name in ("id", "code", "title", "unit")},
        "kind": texts([KINDS[i["kind"]] if i["kind"] < len(KINDS) else str(i["kind"]) for _, i in found]),
    }
    return _listing(columns, len(found), applied)


def _listing(columns: Dict[str, Column], rows: int, applied: int) -> Table:
    table = Table(columns, rows)
    table.applied = applied
    return table


def nothing(_: Optional[Dict[str, Any]], __: int) -> None:
    """Reads an answer that says nothing."""


def index(_: Optional[Dict[str, Any]], applied: int) -> int:
    """Reads the answer to a write: the applied index that shows it."""
    return applied
