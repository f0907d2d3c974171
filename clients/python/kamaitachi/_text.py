"""Keeps text from a server from controlling the terminal on which it is printed."""

from __future__ import annotations

import re

# C0 and C1 controls, DEL, bidirectional controls, and the Unicode line and paragraph separators.
_UNSAFE = re.compile(r"[\x00-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]")


def printable(text: str) -> str:
    """Returns text with Python escapes in place of the characters that control a terminal."""
    return _UNSAFE.sub(lambda found: ascii(found[0])[1:-1], text)
