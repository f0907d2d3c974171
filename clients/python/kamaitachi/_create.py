"""Creates the table and the indicators that a put needs."""

from __future__ import annotations

from typing import Any, Generator, Sequence

from . import _answers as answers
from ._calls import Request

_DEFAULT_TABLE = "1"


def create_missing(table: str, ids: Sequence[str]) -> Generator[Request[Any], Any, int]:
    """Creates a table if it is unknown, and the indicators that it has under neither ID nor code.

    Returns the applied index of the change, or 0 if nothing was missing.
    """
    table = table or _DEFAULT_TABLE
    tables = yield Request("TABLES", None, lambda catalog, _: catalog["tables"])
    stored = next((t for t in tables if table in (t["name"], str(t["number"]))), None)
    if stored is None and table.isascii() and table.isdigit():
        raise ValueError(f"there is no table number {table}, and the name of a new table cannot consist only of digits")
    known = {i[name] for i in stored["indicators"] if not i["retired"] for name in ("id", "code")} if stored else set()
    missing = [{"id": name} for name in ids if name not in known]
    if stored and not missing:
        return 0
    fields = {"name": stored["name"], "default_report_type": stored["default_report_type"]} if stored else {"name": table}
    applied: int = yield Request("PUT_TABLES", {"tables": [{**fields, "indicators": missing}]}, answers.index)
    return applied
