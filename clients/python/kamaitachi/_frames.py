"""Converts rows in any supported form to columns of plain values."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Any, Dict, List, Tuple

from ._scalars import plain, widened
from .table import Table

Columns = Dict[str, List[Any]]

# The names of the 32-bit float type in numpy, pandas, Polars and Arrow, also as the values of a dictionary.
_FLOAT32 = re.compile(r"(Sparse\[)?[Ff]loat32|(dictionary<values=)?float\b")

# The column in which Arrow and Parquet keep a pandas index without a name.
_UNNAMED_INDEX = re.compile(r"__index_level_\d+__")


def columns_of(rows: Any) -> Columns:
    """Returns rows as columns of equal length, with None for missing values."""
    return {name: _values(name, column) for name, column in given_columns(rows).items()}


def given_columns(rows: Any) -> Dict[str, Any]:
    """Returns rows as columns of equal length. Arrays keep their types."""
    columns: Dict[str, Any] = {}
    for key, column in _named_columns(rows):
        name = str(key)
        if _UNNAMED_INDEX.fullmatch(name) and not isinstance(rows, Table):
            continue
        if name in columns:
            raise ValueError(f"column {name!r} appears twice")
        columns[name] = column if type(column) is list or type_name(column) else _values(name, column)
    if len({len(column) for column in columns.values()}) > 1:
        raise ValueError(f"the columns have different lengths: {', '.join(f'{n} {len(c)}' for n, c in columns.items())}")
    return columns


def type_name(column: Any) -> str:
    """Returns the name of the type of an array's values; "" unless it is a flat array of NumPy, pandas, Polars or Arrow."""
    module = type(column).__module__  # that of a masked array is numpy.ma
    if module != "numpy" and module.partition(".")[0] not in ("pandas", "polars", "pyarrow"):
        return ""
    if getattr(column, "ndim", 1) != 1 or not hasattr(column, "__len__"):
        return ""
    return str(column.dtype if hasattr(column, "dtype") else getattr(column, "type", ""))


def numpy_or_none() -> Any:
    """Returns NumPy if it is installed. Polars and Arrow do not require it."""
    try:
        import numpy
    except ImportError:
        return None
    return numpy


def _named_columns(rows: Any) -> Iterable[Tuple[Any, Any]]:
    if isinstance(rows, Table):
        return rows.columns.items()
    if isinstance(rows, Mapping):
        return rows.items()
    if hasattr(rows, "notna") and rows.ndim == 2:  # pandas
        return [*_index_columns(rows), *rows.items()]
    if hasattr(rows, "to_pydict"):  # Arrow
        return zip(rows.schema.names, rows.columns)
    if hasattr(rows, "get_columns"):  # Polars
        return [(column.name, column) for column in rows.get_columns()]
    if hasattr(rows, "to_dict") and not hasattr(rows, "notna"):  # another frame with the interface of Polars
        return list(rows.to_dict(as_series=False).items())
    found = list(rows) if isinstance(rows, Iterable) and not isinstance(rows, str) else [rows]
    for row in found:
        if not isinstance(row, Mapping):
            raise TypeError(f"{str(row)[:40]!r} is not a row: want a Table, a DataFrame, a dict of columns, or dicts")
    return [(name, [row.get(name) for row in found]) for name in dict.fromkeys(name for row in found for name in row)]


def _index_columns(frame: Any) -> Iterable[Tuple[Any, Any]]:
    """Yields the levels of a pandas index that has a name, except those that repeat a column."""
    if all(name is None for name in frame.index.names):
        return
    for level, name in enumerate(frame.index.names):
        values = frame.index.get_level_values(level)
        if name not in frame.columns or plain(values) != plain(frame[name]):
            yield f"level_{level}" if name is None else name, values


def _values(name: str, column: Any) -> List[Any]:
    # Iterating over these would yield characters, keys, or values in arbitrary order.
    if isinstance(column, (str, bytes, Mapping, set, frozenset)) or not hasattr(column, "__iter__"):
        raise TypeError(f"column {name!r} is of type {type(column).__name__}: want a list or an array; put a single row in a list")
    dtype: Any = getattr(column, "dtype", getattr(column, "type", None))
    if hasattr(dtype, "pyarrow_dtype"):  # an Arrow array inside pandas
        column, dtype = getattr(column, "array", column).__arrow_array__(), dtype.pyarrow_dtype
    if getattr(dtype, "extension_name", "") == "pandas.period":  # Arrow would return the ordinals
        column = column.to_pandas()
    if hasattr(column, "to_pylist"):
        column = column.to_pylist()
    elif hasattr(column, "to_list"):
        column = column.to_list()
    elif hasattr(column, "tolist") and getattr(dtype, "kind", "") not in ("M", "m"):  # tolist drops the unit of numpy's times
        column = column.tolist()
    values = [plain(value) for value in column]
    if getattr(dtype, "name", "") == "category":
        dtype = dtype.categories.dtype
    if _FLOAT32.match(str(dtype)):
        return [widened(value) if type(value) is float else value for value in values]
    return values
