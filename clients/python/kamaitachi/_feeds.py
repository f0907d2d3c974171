"""The listing of feeds."""

from __future__ import annotations

from typing import Any

from ._answers import _listing
from ._calls import Request
from ._columns import Column, Times, texts
from .table import Table


def feeds() -> Request[Table]:
    """Lists the feeds by name, with their lag in milliseconds, slot size, last success and last error.

    The state is "ok", "degraded" if the feeder cannot follow some rows, "failing" if it reports an error, "silent" if it has not reported
    for three heartbeats plus 30 s, or "lagging" if the table is not known to have the recent changes of its source.
    """
    return Request("FEEDS", None, feed_table)


def feed_table(response: dict[str, Any], applied: int) -> Table:
    """Reads a FeedList."""
    found = response["feeds"]

    def text(name: str) -> Column:
        return texts([f[name] for f in found])

    def time(name: str) -> Column:
        return Times("time", [f[name] or None for f in found])

    columns = {
        **{name: text(name) for name in ("name", "table", "source")},
        "state": texts([_state(f, response["now"]) for f in found]),
        "lag_ms": Column("whole", [f["lag_millis"] for f in found]),
        "slot_bytes": Column("whole", [f["slot_bytes"] for f in found]),
        "heartbeat": time("heartbeat"),
        "last_success": time("last_success"),
        "last_error": text("last_error"),
        "last_error_at": time("last_error_at"),
        "cursor": text("cursor"),
    }
    return _listing(columns, len(found), applied)


def _state(feed: dict[str, Any], now: int) -> str:
    if feed["failing"]:
        return "failing"
    if now - feed["heartbeat"] > 3 * (feed["interval"] or 60) + 30:
        return "silent"
    if now - feed["heartbeat"] + feed["lag_millis"] // 1000 > 3 * (feed["interval"] or 60) + 5:
        return "lagging"
    if '"compared":' not in feed["cursor"] and '"owner":"' in feed["cursor"] and '"session":' in feed["cursor"]:
        return "lagging"  # The first copy has not ended.
    return "degraded" if '"skipped_rows":' in feed["cursor"] else "ok"
