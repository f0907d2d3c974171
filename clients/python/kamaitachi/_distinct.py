"""Columns that repeat few values, such as subjects and dates. Each distinct value is converted once."""

from __future__ import annotations

import datetime as dt
import re
from typing import Any, Callable, Dict, Generic, Iterator, Optional, Sequence, TypeVar

from ._frames import _values, numpy_or_none, type_name

T = TypeVar("T")
U = TypeVar("U")

# Among these types, equal values mean the same. That is not so for 1 and True, or for one moment in two zones.
_SELF_KEYED = frozenset((str, int, dt.date, type(None)))

# The names of types in NumPy, Polars and Arrow.
_TIMES = re.compile(r"datetime64\[|Date|date32|date64|timestamp\[")
_STRINGS = frozenset(("String", "string", "large_string"))


def numbered(row: int, error: Exception) -> Exception:
    """Returns the error of a conversion, with the number of its row."""
    return (TypeError if isinstance(error, TypeError) else ValueError)(f"row {row}: {error}")


class Distinct(Generic[T]):
    """A column as a key for each row, and the value of each key in the order of first appearance."""

    def __init__(self, keys: Sequence[Any], values: Dict[Any, T]) -> None:
        self.keys, self.values = keys, values

    def __len__(self) -> int:
        return len(self.keys)

    def __getitem__(self, row: int) -> T:
        return self.values[self.keys[row]]

    def __iter__(self) -> Iterator[T]:
        return map(self.values.__getitem__, self.keys)

    def map(self, convert: Callable[[T], U]) -> Distinct[U]:
        """Returns the converted column. An error names the first row that causes it."""
        converted: Dict[Any, U] = {}
        for key, value in self.values.items():
            try:
                converted[key] = convert(value)
            except (ValueError, TypeError, OverflowError) as error:
                raise numbered(self.keys.index(key), error) from None
        return Distinct(self.keys, converted)

    def find(self, wanted: Callable[[T], object]) -> Optional[int]:
        """Returns the first row whose value meets a condition."""
        return next((self.keys.index(key) for key, value in self.values.items() if wanted(value)), None)


def constant(value: T, rows: int) -> Distinct[T]:
    """Returns a column with one value in all its rows."""
    return Distinct(bytes(rows), {0: value} if rows else {})


def distinct(name: str, column: Any) -> Distinct[Any]:
    """Returns the plain values of a column in any supported form."""
    kind, is_pandas = type_name(column), hasattr(column, "factorize")
    if is_pandas and (kind == "category" or column.dtype.kind in "Miuf" or kind.startswith("period")):
        codes, uniques = column.factorize()
        found, keys = [*_values(name, uniques), None], codes.tolist()  # the code of a missing value is -1
        return Distinct(keys, {key: found[key] for key in dict.fromkeys(keys)})
    if is_pandas and kind in ("object", "str", "string"):
        column = column.to_numpy(dtype=object, na_value=None).tolist()
    elif kind in _STRINGS and (numpy := numpy_or_none()):
        column = numpy.asarray(column).tolist()
    elif _TIMES.match(kind) and len(column) and (numpy := numpy_or_none()):
        keys = numpy.asarray(column).view("int64").tolist()
        rows = dict(zip(keys, range(len(keys))))
        take = column.gather if hasattr(column, "gather") else column.take
        return Distinct(keys, dict(zip(rows, _values(name, take(list(rows.values()))))))
    if type(column) is not list or not _SELF_KEYED.issuperset(map(type, column)):
        column = _values(name, column)
        if not _SELF_KEYED.issuperset(map(type, column)):
            return Distinct(range(len(column)), dict(enumerate(column)))
    return Distinct(column, {value: value for value in dict.fromkeys(column)})
