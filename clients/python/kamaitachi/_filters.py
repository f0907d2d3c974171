"""Filters on the columns of a saved screen (docs/reference/end-users.md#filters)."""

from __future__ import annotations

import datetime
import math
import numbers
from decimal import Decimal
from typing import Any, Iterable, Mapping

Filters = Iterable[Mapping[str, Any]]

_MAX_FILTERS = 64


def encoded(filters: Filters) -> list[dict[str, Any]]:
    """Returns the field filters of a screen. A value of None is not given."""
    result = []
    for each in filters:
        if not isinstance(each, Mapping):
            raise TypeError(f'filters has {each!r}: want a list of dicts such as {{"column": "pe", "max": 20}}')
        result.append({key: _value(key, value) for key, value in each.items() if value is not None})
    if len(result) > _MAX_FILTERS:
        raise ValueError(f"there are {len(result)} filters: at most {_MAX_FILTERS} are allowed")
    return result


def _value(key: str, value: object) -> object:
    """Checks the type of a field. A node would close the connection, which other calls share."""
    if key in ("min", "max"):
        if not isinstance(value, (numbers.Real, Decimal)) or not math.isfinite(value):
            raise TypeError(f"{key} of a filter is {value!r}: want a finite number; a date takes from and to")
        return float(value)
    if key in ("from", "to") and isinstance(value, datetime.date):
        return value.isoformat()[: len("YYYY-MM-DD")]
    if key == "in":
        texts = value if isinstance(value, Iterable) and not isinstance(value, str) else [value]
        return [_text(key, text) for text in texts]
    if key not in ("column", "from", "to", "contains"):
        raise ValueError(f"a filter has the key {key!r}: want column, min, max, from, to, in or contains")
    return _text(key, value)


def _text(key: str, value: object) -> str:
    if not isinstance(value, str):
        raise TypeError(f"{key} of a filter has {value!r}: want a string")
    return str(value)
