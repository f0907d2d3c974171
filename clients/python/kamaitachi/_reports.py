"""Encodes the reports of a put. Python code runs once for each distinct label or date, and built-in functions assemble the rows."""

from __future__ import annotations

from itertools import compress, repeat
from operator import add
from typing import Any, Dict, Generator, Iterable, List, Mapping, Sequence, Tuple

from ._calls import Request
from ._distinct import Distinct, constant, distinct
from ._figures import packed_figures
from ._messages import REPORT
from ._msgpack import array_head, pack
from ._row_dates import RowDates
from ._scalars import text, whole

#: The columns that identify and label a report, in the order of the fields of REPORT.
REPORT_COLUMNS = ("subject", "report_date", "report_type", "declare_date", "period", "year")

_HEAD = array_head(len(REPORT.fields))
_checked_year = next(kind.write for label, _, kind in REPORT.fields if label == "year")


class Reports:
    """The rows of a put. Creating it converts all of them, so that an invalid row leaves nothing written."""

    def __init__(self, columns: Mapping[str, Any], ids: Sequence[str], skip_empty: bool = False) -> None:
        rows = len(columns["subject"])
        subjects, reported, kinds, declared, periods, years = (
            distinct(name, columns[name]) if name in columns else constant(None, rows) for name in REPORT_COLUMNS
        )
        self.subjects = subjects.map(lambda value: text(value, "subject"))
        self.dates = RowDates(self.subjects, reported, kinds.map(lambda value: text(value, "report_type")), declared)
        labels = [periods.map(lambda value: text(value, "period")), years.map(lambda value: _checked_year(whole("year", value)))]
        figures: Iterable[bytes] = packed_figures({name: columns[name] for name in ids}, rows)
        self._rows: Sequence[int] = range(rows)  # that are written
        if skip_empty:
            figures = list(figures)
            self._rows = list(compress(self._rows, map(pack([None] * len(ids)).__ne__, figures)))
        self._contents = map(add, _joined(b"", labels), figures)

    def packed(self, table: str) -> Generator[Request[Any], Any, List[bytes]]:
        """Returns the packed reports, with the dates that a table stores. It can be called once."""
        yield from self.dates.convert(table)
        identities = list(_joined(_HEAD, self.dates.identities))
        repeats = len(set(identities)) < len(identities)
        placed = yield from self.dates.place(table, repeats, self._rows)
        if placed is None:
            packed = list(map(add, identities, self._contents))
            return packed if len(packed) == len(self._rows) else list(map(packed.__getitem__, self._rows))
        contents = list(self._contents)
        written = [
            (row, identities[row] if identity is None else _HEAD + b"".join(map(pack, identity)), contents[row]) for row, identity in placed
        ]
        self._reject_conflicts(written)
        return [identity + content for _, identity, content in written]

    def _reject_conflicts(self, written: Iterable[Tuple[int, bytes, bytes]]) -> None:
        """The node checks only one request, and a put may need several."""
        first: Dict[bytes, Tuple[int, bytes]] = {}
        for row, identity, content in written:
            earlier, before = first.setdefault(identity, (row, content))
            if before != content:
                raise ValueError(
                    f"rows {earlier} and {row} give different values to one report of {self.subjects[row]!r}: keep only one of them, "
                    "as with drop_duplicates(keep='last'), or tell them apart by report_type or declare_date; "
                    "several times of one day need UTC, or a table with a market_zone"
                )


def _joined(head: bytes, columns: Sequence[Distinct[Any]]) -> Iterable[bytes]:
    """Returns for each row the head, and then its packed values. A column with one value costs nothing per row."""
    varying: List[Distinct[bytes]] = []
    tail = b""
    for column in reversed([column.map(pack) for column in columns]):
        if len(column.values) == 1:
            tail = column[0] + tail
        else:
            varying.insert(0, Distinct(column.keys, {key: value + tail for key, value in column.values.items()}))
            tail = b""
    if not varying:
        return repeat(head + tail, len(columns[0]))
    rows: Iterable[bytes] = varying[0].map(lambda value: head + tail + value)
    for column in varying[1:]:
        rows = map(add, rows, column)
    return rows
