"""The result of a panel. Numbers stay in the raw form in which they arrive, and NumPy converts whole columns."""

from __future__ import annotations

import array
import sys
from functools import cached_property
from itertools import accumulate
from typing import Any, Dict, List, Tuple

from ._answers import _screened, _times, _wrong, renamed_of
from ._columns import Column, Numbers, texts
from ._notices import notices_of
from .table import _ROWS, Table
from .times import DAY

_NUMBER, _TEXT, _DATE, _SET, _CONDITION = range(5)
_LISTS = {_TEXT: "texts", _SET: "sets"}
_MAX_NANOSECOND_TIME = (1 << 63) // 10**9


def _array(code: str, parts: List[bytes], most: int) -> Any:
    """Returns the first little-endian numbers as an array of the standard library."""
    values = array.array(code)
    for raw in parts:
        values.frombytes(raw[: values.itemsize * (most - len(values))])
    if sys.byteorder == "big":
        values.byteswap()
    return values


def _joined(parts: List[bytes], dtype: str) -> Any:
    """Returns raw numbers as a new NumPy array."""
    import numpy

    return numpy.concatenate([numpy.frombuffer(raw, dtype) for raw in parts])


class _Numbering(Dict[str, int]):
    """Numbers subjects in the order in which they are first looked up."""

    def __missing__(self, key: str) -> int:
        return self.setdefault(key, len(self))


class Panel(Table):
    """A Table with the columns ``subject`` and ``date``, and then those requested. Its conversions to frames need NumPy.

    ``date`` is a day, unless a requested date or a row of a join has a time of day; then it is a time in UTC."""

    #: The days, or rows of a join, that are complete with this batch, of ``total``.
    done: int = 0

    def __init__(self, days: bool) -> None:
        self._days, self._rows = days, 0
        self._keys = _Numbering()
        self._subjects: List[Tuple[array.array[int], bytes]] = []  # by batch: the number of each key, and the key of each row
        self._times: List[bytes] = []  # by batch
        self._values: Dict[str, Tuple[int, Any]] = {}  # the type, and the values or the raw numbers of each batch

    def _add(self, batch: Dict[str, Any], applied: int) -> Panel:
        """Appends a PanelBatch."""
        rows, keys, columns = len(batch["times"]) // 8, batch["keys"], batch["columns"]
        if not self._subjects:
            self._values = {c["name"]: (c["type"], []) for c in columns}
            for name in {"subject", "date"} & self._values.keys():
                raise ValueError(f"every panel has a column {name!r}: omit yours, or give it another name")
        if [(c["name"], c["type"]) for c in columns] != [(name, kind) for name, (kind, _) in self._values.items()]:
            raise _wrong("the batches of a panel have different columns")
        if (len(batch["subjects"]), len(batch["times"])) != (4 * rows, 8 * rows):
            raise _wrong("a batch does not have one time for each subject")
        for column, (kind, values) in zip(columns, self._values.values()):
            more = column[_LISTS.get(kind, "numbers")]
            if kind > _CONDITION or len(more) != (rows if kind in _LISTS else 8 * rows):
                raise _wrong(f"column {column['name']!r} does not have a value of type {kind} for each of {rows} rows")
            values += more if kind in _LISTS else [more]
        numbers = array.array("I", list(map(self._keys.__getitem__, keys)))
        self._subjects.append((numbers, batch["subjects"]))
        self._times.append(batch["times"])
        self._rows, self.applied = self._rows + rows, applied
        self.notices = () if batch["more"] else notices_of(batch)  # the last batch has all
        self.renamed = renamed_of(batch)
        self.more, self.done, self.total = bool(batch["more"]), batch["done"], batch["total"]
        return self

    @property
    def names(self) -> List[str]:
        return ["subject", "date", *self._values]

    def _column(self, name: str, rows: int) -> Column:
        """Returns the first rows of a requested column."""
        kind, values = self._values[name]
        if kind in _LISTS:
            return _screened({"type": kind, "numbers": (), _LISTS[kind]: values[:rows]})
        numbers = Numbers("number", _array("d", values, rows))
        return numbers if kind == _NUMBER else _screened({"type": kind, "numbers": numbers.items})

    def _head(self, rows: int) -> Dict[str, Column]:
        keys = list(self._keys)
        subjects: List[str] = []
        for numbers, raw in self._subjects:
            indexes = _array("I", [raw], rows - len(subjects))
            if indexes and max(indexes) >= len(numbers):
                raise _wrong("a subject is not among the keys of its batch")
            subjects += [keys[numbers[i]] for i in indexes]
        times = [time - time % DAY if self._days else time for time in _array("q", self._times, rows)]
        return {"subject": texts(subjects), "date": _times(times), **{name: self._column(name, rows) for name in self._values}}

    @cached_property
    def _columns(self) -> Dict[str, Column]:  # type: ignore[override]
        return self._head(self._rows)

    def __repr__(self) -> str:
        return repr(Table(self._head(_ROWS), self._rows))

    def _repr_html_(self) -> str:
        return Table(self._head(_ROWS), self._rows)._repr_html_()

    def _index(self) -> Tuple[Any, Any]:
        """Returns arrays with the number of each row's subject, and its day or second."""
        import numpy

        try:
            subjects = [numpy.asarray(numbers).take(numpy.frombuffer(raw, "<u4")) for numbers, raw in self._subjects]
        except IndexError:
            raise _wrong("a subject is not among the keys of its batch") from None
        times = _joined(self._times, "<i8")
        return numpy.concatenate(subjects), (times // DAY).astype("int32") if self._days else times

    def to_pandas(self) -> Any:
        import numpy
        import pandas

        def moments(seconds: Any) -> Any:
            times = seconds.astype("datetime64[s]")
            if (abs(seconds) >= _MAX_NANOSECOND_TIME).any():
                return pandas.Series(times.astype(object), dtype=object)
            return times.astype("datetime64[ns]")

        subjects, times = self._index()
        columns = {"subject": pandas.Series(numpy.array(list(self._keys), dtype=object).take(subjects), dtype=object, copy=False)}
        columns["date"] = moments(times.astype("int64") * DAY if self._days else times)
        for name, (kind, values) in self._values.items():
            if kind in _LISTS:
                columns[name] = self._column(name, self._rows).pandas(pandas)
                continue
            numbers = _joined(values, "<f8")
            if kind == _CONDITION:
                columns[name] = pandas.arrays.BooleanArray(numbers == 1, numpy.isnan(numbers))
            else:
                columns[name] = moments(numbers * DAY) if kind == _DATE else numbers
        return pandas.DataFrame(columns, copy=False)

    def to_arrow(self) -> Any:
        import numpy
        import pyarrow

        subjects, times = self._index()
        columns = {"subject": pyarrow.array(list(self._keys), pyarrow.string()).take(subjects)}
        columns["date"] = pyarrow.array(times).view(pyarrow.date32() if self._days else pyarrow.timestamp("s", "UTC"))
        for name, (kind, values) in self._values.items():
            if kind in _LISTS:
                columns[name] = self._column(name, self._rows).arrow(pyarrow)
                continue
            numbers = _joined(values, "<f8")
            buffers = [pyarrow.py_buffer(numpy.packbits(numbers == numbers, bitorder="little")), pyarrow.py_buffer(numbers)]
            column = pyarrow.Array.from_buffers(pyarrow.float64(), self._rows, buffers)
            columns[name] = column if kind == _NUMBER else column.cast("int32").cast("date32" if kind == _DATE else "bool")
        return pyarrow.table(columns)

    def to_polars(self) -> Any:
        import numpy
        import polars

        subjects, times = self._index()
        columns = [polars.Series("subject", list(self._keys), polars.Utf8).gather(subjects)]
        dates = polars.Series("date", times)
        columns.append(dates.cast(polars.Date) if self._days else (dates * 10**6).cast(polars.Datetime("us", "UTC")))
        ends = list(accumulate(len(raw) // 8 for raw in self._times))

        def by_batch(column: Any) -> Any:
            return polars.concat([column.slice(first, end - first) for first, end in zip([0, *ends], ends)], rechunk=False)

        # Each batch is a chunk of every column, so that the numbers stay in the memory in which they arrived.
        columns = list(map(by_batch, columns))
        for name, (kind, values) in self._values.items():
            if kind in _LISTS:
                columns.append(by_batch(polars.Series(name, *self._column(name, self._rows).polars(polars))))
                continue
            chunks = [polars.Series(name, numpy.frombuffer(raw, "<f8").astype(float, copy=False), nan_to_null=True) for raw in values]
            column = polars.concat(chunks, rechunk=False)
            columns.append(column if kind == _NUMBER else column.cast(polars.Int32).cast(polars.Date if kind == _DATE else polars.Boolean))
        return polars.DataFrame(columns)
