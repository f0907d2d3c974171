"""Encodes the indicators of a put, a whole column at a time."""

from __future__ import annotations

import array
import math
import re
import struct
import sys
from itertools import chain, repeat
from typing import Any, Iterator, Mapping

from ._distinct import numbered
from ._frames import _FLOAT32, _values, numpy_or_none, type_name
from ._msgpack import array_head, pack
from ._scalars import number, widened

# The names of the types in NumPy, pandas, Polars and Arrow that convert to float64 as an array.
_NUMERIC = re.compile(r"(u?int(8|16|32|64)|float(32|64)?|double|bool|boolean)(\[pyarrow\])?", re.IGNORECASE)

_NAN, _NIL = pack(math.nan), pack(None)
_BLOCK_BYTES = 1 << 18  # of the rows that are filled together, so that they stay in the CPU's cache


def packed_figures(columns: Mapping[str, Any], rows: int) -> Iterator[bytes]:
    """Returns the values of each row as a packed array. It checks all values before it returns."""
    doubles = [_doubles(name, column) for name, column in columns.items()]
    head = array_head(len(doubles))
    blank = head + _NAN * len(doubles)
    step = max(_BLOCK_BYTES // len(blank), 256)

    def block(first: int) -> Iterator[bytes]:
        count = min(step, rows - first)
        out = bytearray(blank) * count
        for i, column in enumerate(doubles):
            for byte in range(8):
                out[len(head) + len(_NAN) * i + 1 + byte :: len(blank)] = column[8 * first + byte : 8 * (first + count) : 8]
        packed = struct.unpack(f"{len(blank)}s" * count, out)
        # Any nine bytes include the first byte of a value, which _NAN has only at its start. So a match is a whole value.
        return map(bytes.replace, packed, repeat(_NAN), repeat(_NIL)) if _NAN in out else iter(packed)

    return chain.from_iterable(map(block, range(0, rows, step)))


def _doubles(name: str, column: Any) -> bytes:
    """Returns a column as big-endian float64s, with math.nan for every missing value."""
    kind = type_name(column)
    if _NUMERIC.fullmatch(kind) and (numpy := numpy_or_none()):
        if hasattr(getattr(column, "dtype", None), "na_value"):  # a nullable type of pandas
            column = column.to_numpy(dtype="float64", na_value=math.nan)
        values = numpy.asarray(column).astype("float64")
        if _FLOAT32.match(kind):
            _widen(numpy, values)
        values[values != values] = math.nan
        return bytes(values.astype(">f8").tobytes())
    doubles = array.array("d")
    for value in _values(name, column):
        try:
            found = number(name, value)
        except (ValueError, TypeError, OverflowError) as error:
            raise numbered(len(doubles), error) from None
        doubles.append(math.nan if found is None or found != found else found)
    if sys.byteorder == "little":
        doubles.byteswap()
    return doubles.tobytes()


def _widen(numpy: Any, values: Any) -> None:
    """Applies widened to an array of float64s that were float32s."""
    size = numpy.abs(values)
    exact = (size >= 1e-4) & (size < 1e15)  # scaling such a value by a power of ten keeps its digits
    others = ~exact & (size > 0)
    values[others] = list(map(widened, values[others].tolist()))
    powers = numpy.array([float(10**n) for n in range(14)])
    rows = numpy.flatnonzero(exact)
    for digits in (6, 7, 8, 9):
        shift = digits - 1 - numpy.floor(numpy.log10(size[rows])).astype("int64")
        up, down = powers[shift.clip(0)], powers[(-shift).clip(0)]
        short = numpy.rint(values[rows] * up / down) * down / up
        fits = short.astype("float32") == values[rows]
        values[rows[fits]] = short[fits]
        rows = rows[~fits]
