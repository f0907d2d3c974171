"""The settings of tables: how they are written and listed, and what a retention would drop."""

from __future__ import annotations

import datetime as dt
from typing import Any, Dict, Mapping, NamedTuple, Optional, Sequence, Union

from ._asked import names
from ._calls import Request
from ._columns import Column, texts
from ._schema import SETTINGS, Setting
from .table import Table
from .times import day_of

_EXPIRED = 6  # the kind of a Remove
_LISTED = ("name", "series", "cadence", "keep", "report_types", "amendments", "splits", "per_share", "placement", "shares")


class Expired(NamedTuple):
    """What a retention would drop of a table."""

    reports: int
    values: int
    #: The subjects that would lose reports.
    subjects: int
    #: The day of the newest report, and the first day that is kept. None = the table has no reports.
    newest: Optional[dt.date]
    cutoff: Optional[dt.date]
    applied: int


def expired(table: Union[str, int], keep: str) -> Request[Expired]:
    """Counts the reports that ``put_tables`` would drop with this ``keep``, such as ``"10y"``. It changes nothing."""

    def read(answer: Dict[str, Any], applied: int) -> Expired:
        newest, cutoff = (None if answer[name] is None else day_of(answer[name]) for name in ("newest", "cutoff"))
        return Expired(answer["reports"], answer["values"], answer["subjects"], newest, cutoff, applied)

    return Request("REMOVE", {"kind": _EXPIRED, "table": str(table), "dry": 1, "keep": keep}, read)


def settings() -> Request[Table]:
    """Asks for the tables with their settings, one row each. Lists are joined by commas."""
    return Request("TABLES", None, _listing)


def _listing(answer: Dict[str, Any], applied: int) -> Table:
    tables = answer["tables"]
    later = [setting.key for setting in SETTINGS if setting.key not in _LISTED]
    rows = [_cells(t) for t in tables]
    columns = {"table": Column("whole", [t["number"] for t in tables])}
    columns.update({name: texts([row[name] for row in rows]) for name in (*_LISTED, *later)})
    listing = Table(columns, len(tables))
    listing.applied = applied
    return listing


def _cells(table: Mapping[str, Any]) -> Dict[str, str]:
    """Returns the row of a table in the listing, by column."""
    cells = {"name": table["name"], **{setting.key: _text(setting, table[setting.key]) for setting in SETTINGS}}
    for name in ("per_share", "shares"):
        cells[name] = ",".join(i["id"] for i in table["indicators"] if i[name] and not i["retired"])
    return cells


def _text(setting: Setting, value: Any) -> str:
    if setting.kind == "word":
        return setting.words[value or 1]
    if setting.kind == "flag":
        return "true" if value else "false"
    return ",".join(value) if setting.kind == "list" else str(value)


def encoded(table: Mapping[str, Any]) -> Dict[str, Any]:
    """Returns the settings of a table that is written, as the wire has them. An empty list clears its setting."""
    fields: Dict[str, Any] = {}
    for setting in SETTINGS:
        given = table.get(setting.key)
        if setting.kind == "word":
            given = word(setting.key, given, setting.words)
        elif setting.kind == "flag":
            given = flag(table, setting.key)
        elif setting.kind == "list" and given is not None:
            given = names(given) or ["none"]
        fields[setting.key] = given
    return fields


def word(what: str, given: Optional[str], words: Sequence[str]) -> int:
    """Returns the number of a word on the wire."""
    if (given or "") not in words:
        raise ValueError(f"{what} {given!r}: want {', '.join(words[1:])}")
    return words.index(given or "")


def flag(written: Mapping[str, Any], name: str) -> int:
    """Returns a flag of a table or an indicator on the wire: 0 leaves it unchanged, 1 sets it and 2 clears it."""
    given = written.get(name)
    if given not in (None, True, False):
        raise ValueError(f"{name} {given!r}: want True or False")
    return 0 if given is None else 1 if given else 2


def needed_feature(tables: Sequence[Mapping[str, Any]]) -> str:
    """Returns the optional feature that the encoded settings of tables need, or "". SETTINGS has the newest setting last,
    and a node with its feature has the earlier ones too."""
    used = [setting.feature for setting in SETTINGS if setting.feature and any(table[setting.key] for table in tables)]
    return used[-1] if used else ""
