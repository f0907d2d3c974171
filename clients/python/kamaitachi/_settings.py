"""The settings of tables: how they are written and listed, and what a retention would drop."""

from __future__ import annotations

import datetime as dt
from typing import Any, Dict, Mapping, NamedTuple, Optional, Union

from ._answers import CADENCES
from ._asked import names
from ._calls import Request
from ._columns import Column, texts
from .table import Table
from .times import day_of

FEATURE = "settings"
AMENDMENTS = ("", "replace", "merge")
SHARDS = "shards"  # the feature of the placement
SHARE_COUNTS = "share_counts"  # the feature of the flag shares
MARKET_ZONE = "market_zone"  # the feature of that setting
LOCAL_MIDNIGHTS = "local_midnights"  # the feature of that setting
ROWS_TABLE = "rows_table"  # the feature of that setting
PLACEMENTS = ("", "everywhere", "split")

_EXPIRED = 6  # the kind of a Remove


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

    return Request("REMOVE", {"kind": _EXPIRED, "table": str(table), "dry": 1, "keep": keep}, read, needs=FEATURE)


def settings() -> Request[Table]:
    """Asks for the tables with their settings, one row each. Lists are joined by commas. The column market_zone is there if
    some table has a zone, and local_midnights and rows_table are there if some table has either."""
    return Request("TABLES", None, _listing)


def _listing(answer: Dict[str, Any], applied: int) -> Table:
    tables = answer["tables"]
    columns = {
        "table": Column("whole", [t["number"] for t in tables]),
        "name": texts([t["name"] for t in tables]),
        "series": texts([t["series"] for t in tables]),
        "cadence": texts([CADENCES[t["cadence"] or 1] for t in tables]),
        "keep": texts([t["keep"] for t in tables]),
        "report_types": texts([",".join(t["report_types"]) for t in tables]),
        "amendments": texts([AMENDMENTS[t["amendments"] or 1] for t in tables]),
        "splits": texts([t["splits"] for t in tables]),
        "per_share": texts([",".join(i["id"] for i in t["indicators"] if i["per_share"] and not i["retired"]) for t in tables]),
        "placement": texts([PLACEMENTS[t["placement"] or 1] for t in tables]),
        "shares": texts([",".join(i["id"] for i in t["indicators"] if i["shares"] and not i["retired"]) for t in tables]),
    }
    if any(t["market_zone"] for t in tables):
        columns["market_zone"] = texts([t["market_zone"] for t in tables])
    if any(t["local_midnights"] or t["rows_table"] for t in tables):
        columns["local_midnights"] = texts(["true" if t["local_midnights"] else "false" for t in tables])
        columns["rows_table"] = texts([t["rows_table"] for t in tables])
    listing = Table(columns, len(tables))
    listing.applied = applied
    return listing


def report_types(table: Mapping[str, Any]) -> Any:
    """Returns the field report_types of a table that is written. An empty list clears the setting."""
    given = table.get("report_types")
    return None if given is None else names(given) or ["none"]


def flag(indicator: Mapping[str, Any], name: str) -> int:
    """Returns the field per_share or shares of an indicator that is written."""
    given = indicator.get(name)
    if given not in (None, True, False):
        raise ValueError(f"{name} {given!r}: want True or False")
    return 0 if given is None else 1 if given else 2


def are_set(table: Mapping[str, Any]) -> bool:
    """Reports whether the fields of a table need the feature."""
    return any(table.get(name) for name in ("keep", "report_types", "amendments", "splits")) or any(
        indicator["per_share"] for indicator in table["indicators"]
    )
