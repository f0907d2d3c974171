"""What queries answer: a table of rows and named columns."""

from __future__ import annotations

import html
import unicodedata
from typing import Any, Dict, Iterable, Iterator, List, Mapping, Optional, Sequence, Tuple, Type, Union, overload

from ._columns import Column, Numbers, show
from ._formats import formatted
from ._notices import Notice, Staleness, merged
from ._text import printable

#: Rows and columns that are printed.
_ROWS, _WIDTH = 20, 60


class Row(Tuple[Any, ...]):
    """A row of a table: row["revenue"], row[1], dict(row). None is a value that is missing."""

    _places: Mapping[str, int]

    def __getitem__(self, key: Any) -> Any:
        if isinstance(key, str):
            if key not in self._places:
                raise KeyError(f"no column {key!r}, only {', '.join(self._places)}")
            key = self._places[key]
        return tuple.__getitem__(self, key)

    def keys(self) -> Sequence[str]:
        """Returns the names of the columns."""
        return list(self._places)

    def __reduce__(self) -> Any:
        return _row, (tuple(self._places), tuple(self))

    def __repr__(self) -> str:
        return printable("Row(" + ", ".join(f"{name}={show(value)}" for name, value in zip(self._places, self)) + ")")


def _rows(names: Iterable[str]) -> Type[Row]:
    """Returns the class of the rows with these columns."""
    return type("Row", (Row,), {"_places": {name: i for i, name in enumerate(names)}, "__slots__": ()})


def _row(names: Iterable[str], values: Tuple[Any, ...]) -> Row:
    return _rows(names)(values)


class Table:
    """An answer, column by column.

    ``table["revenue"]`` is a column, ``table[0]`` a row, and a loop goes over the rows. Columns of numbers are
    arrays of floats with NaN where there is no value, others are lists with None; rows always have None.
    """

    #: The applied index of the state that the answer shows.
    applied: int = 0
    #: Whether rows follow behind this page.
    more: bool = False
    #: How many subjects there are before paging, of a screen those that satisfy its condition; else None.
    total: Optional[int] = None
    #: Of a screen at one date: how many subjects lack the data to decide its condition.
    unknown: int = 0
    #: Of a screen at many dates: that count for each row of ``dates``.
    unknown_by_date: Sequence[int] = ()
    #: Of a screen or of groups at one date: how many subjects are left out as overdue or delisted.
    left_out: int = 0
    #: Of a screen or of groups at many dates: that count for each row of ``dates``.
    left_out_by_date: Sequence[int] = ()
    #: What the answer says besides. Of a screen: "universe", the subjects that it was asked of, and "kept", those that
    #: top_per has left; of groups: "universe", "groups" and "ungrouped"; of an explanation: 1 or 0 for "member" of the
    #: universe, "reported" and "passes".
    about: Mapping[str, int] = {}
    #: Of a back-test: a row for each date, with what a screen says besides its rows.
    dates: Optional[Table] = None
    #: Why the result is probably not what was meant. Each is also issued as a NoticeWarning. Of a back-test: one for each code.
    notices: Sequence[Notice] = ()
    #: The current key of each subject that was listed by a former key, by that former key (docs/reference/keys.md).
    renamed: Mapping[str, str] = {}
    #: Why and since when the data may be out of date; None while it is current. ``notices`` then has the same code.
    stale: Optional[Staleness] = None
    #: Of an explanation: "fresh" if the subject is too old or delisted, "among" if that argument left it out; else None.
    excluded_by: Optional[str] = None

    _formats: Mapping[str, str] = {}  # by column; they change only what is displayed
    # Of a page of a back-test: the applied index and the number of rows of each date.
    _indexes: Sequence[int] = ()
    _rows_by_date: Sequence[int] = ()

    def __init__(self, columns: Mapping[str, Column], rows: Optional[int] = None) -> None:
        self._columns = dict(columns)
        self._rows = rows if rows is not None else max((len(c.stored) for c in self._columns.values()), default=0)

    @property
    def names(self) -> List[str]:
        """The names of the columns."""
        return list(self._columns)

    @property
    def columns(self) -> Dict[str, Sequence[Any]]:
        """The columns by name."""
        return {name: column.values for name, column in self._columns.items()}

    @property
    def missing(self) -> Dict[str, List[int]]:
        """The rows without a value, of each column that has any."""
        return {name: column.missing for name, column in self._columns.items() if column.missing}

    def __len__(self) -> int:
        return self._rows

    def __iter__(self) -> Iterator[Row]:
        return self._between(slice(None))

    def _between(self, part: slice) -> Iterator[Row]:
        return map(_rows(self._columns), zip(*(column.items[part] for column in self._columns.values())))

    @overload
    def __getitem__(self, key: str) -> Sequence[Any]: ...
    @overload
    def __getitem__(self, key: int) -> Row: ...
    @overload
    def __getitem__(self, key: slice) -> List[Row]: ...
    def __getitem__(self, key: Union[str, int, slice]) -> Any:
        if isinstance(key, slice):
            return list(self._between(key))
        if isinstance(key, str):
            if key not in self._columns:
                raise KeyError(f"no column {key!r}, only {', '.join(self._columns)}")
            return self._columns[key].values
        row = key + self._rows if key < 0 else key
        if not 0 <= row < self._rows:
            raise IndexError(f"no row {key}: there are {self._rows}")
        return next(self._between(slice(row, row + 1)))

    def to_pandas(self) -> Any:
        """Returns a pandas.DataFrame. Times are datetime64 in UTC, without a time zone."""
        import pandas

        return pandas.DataFrame({name: column.pandas(pandas) for name, column in self._columns.items()})

    def to_arrow(self) -> Any:
        """Returns a pyarrow.Table."""
        import pyarrow

        return pyarrow.table({name: column.arrow(pyarrow) for name, column in self._columns.items()})

    def to_polars(self) -> Any:
        """Returns a polars.DataFrame."""
        import polars

        columns = {name: column.polars(polars) for name, column in self._columns.items()}
        return polars.DataFrame(
            {name: values for name, (values, _) in columns.items()},
            schema={name: kind for name, (_, kind) in columns.items()},
        )

    def __repr__(self) -> str:
        if not self._columns:
            return f"Table of {self._rows} rows without columns"
        cells = self._cells()
        widths = [max(map(_width, column)) for column in cells]
        lines = []
        for line in zip(*cells):
            padded = (_pad(*cell) for cell in zip(line, widths, self._columns.values()))
            lines.append("  ".join(padded).rstrip())
        return "\n".join(lines + self._footer())

    def _repr_html_(self) -> str:
        head, *rows = zip(*self._cells()) if self._columns else ((),)
        out = ["<table><thead><tr>", *(f"<th>{html.escape(name)}</th>" for name in head), "</tr></thead><tbody>"]
        for row in rows:
            out += ["<tr>", *(f"<td>{html.escape(text)}</td>" for text in row), "</tr>"]
        return "".join(out) + "</tbody></table>" + "<br>".join(self._footer())

    def _cells(self) -> List[List[str]]:
        """Returns each column as it is printed, its name first."""
        return [
            [printable(name), *(_cut(printable(formatted(v, self._formats.get(name, "")))) for v in column.items[:_ROWS])]
            for name, column in self._columns.items()
        ]

    def _footer(self) -> List[str]:
        """Returns the lines that say what the display, the page and the condition leave out."""
        lines = [f"... {self._rows - _ROWS} more rows"] if self._rows > _ROWS else []
        whole = self.about.get("kept", self.about.get("groups", self.total))
        if whole is not None and whole > self._rows:
            lines.append(f"{self._rows:,} of {whole:,} rows")
        elif self.more:
            lines.append("more rows follow this page")
        if self.unknown and self.total is not None:
            failing = self.about["universe"] - self.total - self.unknown
            lines.append(f"{self.total:,} match, {failing:,} do not, {self.unknown:,} lack data")
        if counts := [count for count in self.unknown_by_date if count]:
            lines.append(f"up to {max(counts):,} lack data, at {len(counts):,} of {len(self.unknown_by_date):,} dates")
        if self.left_out:
            lines.append(f"{self.left_out:,} left out as overdue or delisted")
        if counts := [count for count in self.left_out_by_date if count]:
            lines.append(f"up to {max(counts):,} left out as overdue or delisted, at {len(counts):,} of {len(self.left_out_by_date):,} dates")
        return lines


def _width(text: str) -> int:
    """Returns how many places a terminal gives to a text: Chinese characters have two."""
    return sum(2 if unicodedata.east_asian_width(c) in "WF" else 0 if unicodedata.combining(c) else 1 for c in text)


def _pad(text: str, width: int, column: Column) -> str:
    space = " " * (width - _width(text))
    return space + text if isinstance(column, Numbers) or column.kind == "whole" else text + space


def _cut(text: str) -> str:
    return text if len(text) <= _WIDTH else text[: _WIDTH - 3] + "..."


def joined(pages: List[Table]) -> Table:
    """Returns pages of one answer as one table."""
    first, *rest = pages
    if not rest:
        return first
    names = list(dict.fromkeys(name for page in pages for name in page._columns))
    if any(page.names != names for page in pages):
        raise ValueError("the pages have different columns")
    columns = {name: column.joined([page._columns[name] for page in rest]) for name, column in first._columns.items()}
    table = _like(rest[-1], columns, sum(map(len, pages)))
    table.notices = merged(page.notices for page in pages)
    table.renamed = {former: key for page in pages for former, key in page.renamed.items()}
    table.stale = next((page.stale for page in pages if page.stale), None)
    return table


def reordered(table: Table, keys: Sequence[int]) -> Table:
    """Returns a table with its rows sorted by their keys. Rows with equal keys keep their order."""
    order = sorted(range(len(table)), key=keys.__getitem__)
    columns = {name: type(c)(c.kind, [c.stored[row] for row in order]) for name, c in table._columns.items()}
    return _like(table, columns, len(table))


def _like(other: Table, columns: Mapping[str, Column], rows: int) -> Table:
    """Returns a table of the columns, with the attributes of another one."""
    table = Table(columns, rows)
    table.applied, table.more, table.total, table.about, table.dates = other.applied, other.more, other.total, other.about, other.dates
    table.notices, table.unknown, table._formats = other.notices, other.unknown, other._formats
    table.unknown_by_date, table.stale, table.renamed = other.unknown_by_date, other.stale, other.renamed
    table.left_out, table.left_out_by_date = other.left_out, other.left_out_by_date
    return table
