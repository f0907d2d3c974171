"""Converts single values of pandas, numpy and Arrow to plain Python values, without importing those libraries."""

from __future__ import annotations

import datetime as dt
import math
import struct
from collections.abc import Mapping
from decimal import Decimal
from typing import Any, Optional

_PLAIN = frozenset((str, int, bool, type(None), dt.date, dt.datetime))
_MISSING = frozenset(("NAType", "NaTType", "MaskedConstant"))
_FLOAT32 = struct.Struct("f")
_FLOAT32_MAX = 3.4028235e38


def plain(value: Any) -> Any:
    """Returns None for every kind of missing value, a list for every kind of array, and Python's type for a scalar.

    numpy's times and durations are returned as they are, because converting them loses their unit.
    """
    kind = type(value)
    if kind is float:
        return value if value == value else None
    if kind in _PLAIN:
        return value
    if kind.__name__ in _MISSING:
        return None
    if isinstance(value, dt.date):
        return value
    if isinstance(value, Decimal):
        return None if value.is_nan() else value
    if isinstance(value, (list, tuple, set, frozenset)):
        return [plain(item) for item in value]
    if isinstance(value, Mapping):
        return {key: plain(item) for key, item in value.items()}
    if hasattr(value, "as_py"):  # an Arrow scalar
        return widened(value.as_py()) if str(value.type) == "float" else plain(value.as_py())
    if getattr(value, "ndim", None) == 0 and hasattr(getattr(value, "dtype", None), "kind"):
        return _numpy_scalar(value)
    for method in ("to_pylist", "to_list", "tolist"):
        if hasattr(value, method):
            return plain(getattr(value, method)())
    return value


def _numpy_scalar(value: Any) -> Any:
    if value.dtype.kind in "Mm":
        return None if value != value else value
    if value.dtype.name == "float32":
        return widened(value.item())
    return plain(float(value) if value.dtype.kind == "f" else value.item())


def widened(value: Optional[float]) -> Optional[float]:
    """Returns a float32 as the shortest decimal that identifies it, as an import does: 0.1, not 0.10000000149."""
    if value is None or not math.isfinite(value):
        return value if value == value else None
    for digits in (6, 7, 8):
        short = float(f"{value:.{digits}g}")
        if abs(short) <= _FLOAT32_MAX and _FLOAT32.unpack(_FLOAT32.pack(short))[0] == value:
            return short
    return float(f"{value:.9g}")


def number(column: str, value: Any) -> Optional[float]:
    """Returns the plain value of an indicator as a float."""
    if value is None or type(value) is float:
        return value
    if hasattr(value, "dtype"):  # float() would return a numpy time's count of nanoseconds
        raise TypeError(f"column {column!r}: {value!r} is not a number")
    try:
        return float(value)
    except (TypeError, ValueError) as error:
        raise type(error)(f"column {column!r}: {value!r} is not a number") from None


def whole(column: str, value: Any) -> Optional[int]:
    """Returns a plain value as an integer. pandas turns a column of integers into floats if one is missing."""
    if value is None or type(value) is int:
        return value
    found = number(column, value)
    if found is None or isinstance(value, bool) or not found.is_integer():
        raise ValueError(f"column {column!r}: {value!r} is not a whole number")
    return int(found)


def calendar_value(value: Any) -> Any:
    """Returns a plain value of a date column as a time, which is None if it is missing.

    Frames hold years and days such as 20231231 as numbers, and as floats if one is missing. Neither is valid as seconds.
    """
    if isinstance(value, str):
        return value.strip() or None
    if isinstance(value, (list, dict)):
        raise TypeError(f"{value!r} is not a time")
    if type(value) is float and value.is_integer():
        value = int(value)
    if type(value) is int and (1900 <= value <= 2099 or 19000101 <= value <= 20991231):
        return str(value)
    return value


def text(value: Any, column: str = "") -> str:
    """Returns a plain value as a string, which is empty if the value is missing."""
    if value is None:
        return ""
    if not isinstance(value, str):
        raise TypeError((f"column {column!r}: " if column else "") + f"{value!r} is not a string")
    return str.__str__(value)  # str() of a member of a string enumeration is its name
