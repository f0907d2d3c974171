"""The days that a pandas Period or a numpy datetime64 covers."""

from __future__ import annotations

import datetime as dt
from typing import Any, Optional, Tuple

_SHORTER_THAN_A_DAY = frozenset(("Hour", "Minute", "Second", "Milli", "Micro", "Nano"))


def days_of(time: Any) -> Optional[Tuple[dt.date, dt.date]]:
    """Returns the first and the last day of a period, or None if time is not a period of whole days."""
    if type(time).__name__ == "Period":
        if type(time.freq).__name__ in _SHORTER_THAN_A_DAY:
            raise ValueError(f"{time!r} is not a period of whole days: convert it with to_timestamp()")
        # The text of a period does not show its fiscal year: 2023Q4 of Q-MAR ends on 2023-03-31.
        first, last = (time.asfreq("D", how) for how in ("start", "end"))
        return dt.date(first.year, first.month, first.day), dt.date(last.year, last.month, last.day)
    dtype = getattr(time, "dtype", None)
    if dtype is None or dtype.kind != "M" or not dtype.name.endswith(("Y]", "M]", "W]", "D]")):
        return None
    first, following = (t.astype("datetime64[D]").astype("int64") for t in (time, (time.astype("int64") + 1).astype(dtype)))
    epoch = dt.date(1970, 1, 1).toordinal()
    return dt.date.fromordinal(epoch + int(first)), dt.date.fromordinal(epoch + int(following) - 1)
