"""Checks for stale_test.go that every read of a delayed table says so. The argument is an address."""

import asyncio
import inspect
import sys
import warnings
from typing import Any, Callable

import kamaitachi

READS: dict[str, Callable[[Any, str], Any]] = {
    "period": lambda c, table: c.period("v", "a", table=table),
    "recent": lambda c, table: c.recent("v", "a", table=table),
    "get": lambda c, table: c.get("a", table=table),
    "search": lambda c, table: c.search(table=table),
    "snapshot": lambda c, table: c.snapshot("v", subjects="a", table=table),
    "screen": lambda c, table: c.screen(table=table, columns="v", limit=None),
    "explain": lambda c, table: c.explain("a", "v > 0", table=table),
    "groups": lambda c, table: c.groups("v", table=table),
    "panel": lambda c, table: c.panel("v", table=table, start="2024-01-08"),
    "pipeline": lambda c, table: c.pipeline([kamaitachi.request.recent("v", "a", table=table)]),
}


async def check(client: Any) -> None:
    for name, read in READS.items():
        for table, want in ("late", ["data_late"]), ("current", []):
            with warnings.catch_warnings(record=True) as issued:
                warnings.simplefilter("always")
                result = read(client, table)
                result = await result if inspect.isawaitable(result) else result
            result = result[0] if isinstance(result, list) else result
            warned = [w.message.notice.code for w in issued if "data_late" in str(w.message)]  # type: ignore[union-attr]
            assert ([result.stale.code] if result.stale else []) == want == warned, (name, table, result.stale, warned)


for kind in kamaitachi.Client, kamaitachi.AsyncClient:
    asyncio.run(check(kind(sys.argv[1], timeout=30)))
