"""The parameters of expressions (docs/guides/applications.md)."""

from __future__ import annotations

import datetime
import json
import numbers
from decimal import Decimal
from typing import Any, Iterable, Mapping, Optional

Params = Optional[Mapping[str, Any]]


def encoded(params: Params) -> str:
    """Returns the field params of a screen."""
    if params is not None and not isinstance(params, Mapping):
        raise TypeError(f"params is {params!r}: want a dict from name to value")
    return json.dumps(dict(params), default=_plain, allow_nan=False, ensure_ascii=False, separators=(",", ":")) if params else ""


def _plain(value: object) -> object:
    """Converts what JSON has no type for: dates, other collections, and the numbers of NumPy."""
    if isinstance(value, datetime.datetime):
        value = (value.astimezone(datetime.timezone.utc) if value.tzinfo else value).date()
    if isinstance(value, datetime.date):
        return {"date": value.isoformat()}
    if isinstance(value, (numbers.Real, Decimal)):
        return float(value)
    if isinstance(value, Iterable) and not isinstance(value, (bytes, bytearray, Mapping)):
        return list(value)
    raise TypeError(f"a parameter is {value!r}: want a number, a string, a bool, a date, None or a list")
