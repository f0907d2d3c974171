"""The features of HELLO that this client knows."""

from __future__ import annotations

from typing import List, Sequence

from ._schema import SETTINGS
from .errors import UnsupportedError

#: The oldest release of nodes and gateways that this client works with.
BASE_RELEASE = "0.7.0"

#: Every node and gateway has these features, from BASE_RELEASE on.
REQUIRED: List[str] = [
    "repeats", "numbers", "join", "settings", "options", "notices", "formulas", "undo", "search", "shards",
    "share_counts", "zero_is_loss", "log_last", "table_imports", "params", "cursors", "weights", "staleness",
    "market_zone", "computed_keys", "fresh_formulas", "screen_details", "adjusted", "filters", "tag_dates",
    "local_midnights", "rows_table", "add_topics", "overdue", "forecasts", "stale_replies", "former_keys",
]

#: The feature of all fields that release 0.8.0 has added.
RELEASE_0_8 = "release_0_8"

#: A server may lack these features, so a request that uses one names it in Request.needs. Those of later releases belong here.
OPTIONAL: List[str] = ["watch", "panel", RELEASE_0_8, *(setting.feature for setting in SETTINGS if setting.feature)]

FEATURES: List[str] = [*REQUIRED, *OPTIONAL]


def check_release(features: Sequence[str]) -> None:
    """Raises UnsupportedError if the features in a server's Welcome show that it is too old for this client."""
    if not set(REQUIRED).issubset(features):
        raise UnsupportedError(
            f"the server is older than release {BASE_RELEASE}: upgrade the nodes and gateways to {BASE_RELEASE} or later first"
        )
