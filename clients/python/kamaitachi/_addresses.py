"""Comma-separated lists of addresses, split as the command line splits them."""

from __future__ import annotations

import re
from typing import List

_ENDS_WITH_PORT = re.compile(r"@[^@]*:\d+\s*$", re.ASCII)


def split(text: str) -> List[str]:
    """Returns the addresses of a list, at least one. A comma within credentials does not separate."""
    addresses: List[str] = []
    start = 0
    for comma in re.finditer(",", text):
        before, after = text[start : comma.start()], text[comma.end() :].strip()
        if "@" not in after or after.startswith(("kama://", "kamas://")) or _ENDS_WITH_PORT.search(before):
            addresses.append(before.strip())
            start = comma.end()
    last = text[start:].strip()
    return [*addresses, last] if last or not addresses else addresses
