"""Applies the display formats of the catalog, as the command line does."""

from __future__ import annotations

import re

from ._columns import show

_FORMAT = re.compile(r"(#,##)?0(?:\.(0{1,12}))?([%KMB]?)")
_SCALES = {"": 1.0, "K": 1e3, "M": 1e6, "B": 1e9}


def formatted(value: object, pattern: str) -> str:
    """Returns a value in a format such as ``0.0%`` or ``#,##0.0M``. Without a format that this version knows, it has all digits."""
    parts = _FORMAT.fullmatch(pattern)
    if parts is None or not isinstance(value, float):
        return show(value)
    grouped, decimals, suffix = parts.groups("")
    scaled = value * 100 if suffix == "%" else value / _SCALES[suffix]
    digits = format(abs(scaled), f"{',' if grouped else ''}.{len(decimals)}f")
    return ("-" if scaled < 0 and digits.strip("0.") else "") + digits + suffix
