"""Checks the table of a put, and creates what the put needs."""

from __future__ import annotations

from typing import Any, Dict, Generator, Optional, Sequence

from . import _answers as answers
from ._calls import Request
from ._notices import warn_caller

_DEFAULT_TABLE = "1"


def prepare_table(table: str, ids: Optional[Sequence[str]], cadence: str, daily: bool) -> Generator[Request[Any], Any, int]:
    """Checks the cadence of a table, and creates it and the indicators ids, unless that is None. daily describes the rows.

    Returns the applied index of the change, or 0 if nothing was missing.
    """
    if ids is None and not cadence and not daily:
        return 0
    table = table or _DEFAULT_TABLE
    tables = yield Request("TABLES", None, lambda catalog, _: catalog["tables"])
    stored = next((t for t in tables if table in (t["name"], str(t["number"]))), None)
    if stored is None and ids is None:  # the node rejects the write
        return 0
    name = stored["name"] if stored else table
    has = (answers.CADENCES[stored["cadence"]] if stored else cadence) or "quarter"
    remedy = f"put_tables([{{'name': {name!r}, 'cadence': {cadence or 'day'!r}}}])"
    if cadence and cadence != has:
        raise ValueError(f"table {name!r} has the cadence {has!r}, not {cadence!r}: change it with {remedy}")
    if daily and not cadence and has != "day":
        fault = f"the rows are daily, but table {name!r} has the cadence {has!r}, so functions over time misread them"
        warn_caller(UserWarning(f"{fault}: call {remedy}, or create a table with put(..., cadence='day')"))
    return 0 if ids is None else (yield from _create_missing(table, stored, ids, cadence))


def _create_missing(table: str, stored: Optional[Dict[str, Any]], ids: Sequence[str], cadence: str) -> Generator[Request[Any], Any, int]:
    """Creates a table if it is unknown, and the indicators that it has under neither ID nor code."""
    if stored is None and table.isascii() and table.isdigit():
        raise ValueError(f"there is no table number {table}, and the name of a new table cannot consist only of digits")
    known = {i[name] for i in stored["indicators"] if not i["retired"] for name in ("id", "code")} if stored else set()
    missing = [{"id": name} for name in ids if name not in known]
    if stored and not missing:
        return 0
    new = {"name": table, "cadence": answers.CADENCES.index(cadence)}
    fields = {"name": stored["name"], "default_report_type": stored["default_report_type"]} if stored else new
    applied: int = yield Request("PUT_TABLES", {"tables": [{**fields, "indicators": missing}]}, answers.index)
    return applied
