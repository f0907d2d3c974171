"""The features of HELLO that this client knows."""

from __future__ import annotations

from typing import Iterable, List

from ._schema import SETTINGS

#: The oldest feature comes first.
FEATURES: List[str] = ["repeats", "numbers", "join", "settings", "options", "notices", "formulas", "watch", "undo", "search"]
FEATURES += ["shards", "share_counts", "zero_is_loss", "log_last", "table_imports", "params", "cursors", "panel", "weights"]
FEATURES += ["staleness", "market_zone", "computed_keys", "fresh_formulas", "screen_details", "adjusted", "filters", "tag_dates"]
FEATURES += [setting.feature for setting in SETTINGS if setting.feature and setting.feature not in FEATURES]


def newest(features: Iterable[str]) -> str:
    """Returns the newest of some features, since a node that has it also has the others. "" = there are none."""
    return max(filter(None, features), key=FEATURES.index, default="")
