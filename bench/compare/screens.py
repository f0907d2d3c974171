"""The screens in polars and NumPy. peer.py calls the methods; screenqueries.go has our expressions.

Both libraries keep only the columns that the screens read. Like a node, they have computed yoy, ttm
and pct beforehand. A row of the history is valid on the days with known <= day < until.
"""

import importlib
import itertools
from typing import Any

pl: Any = importlib.import_module("polars")
c = pl.col

PAGE = 20
FOREVER = 2**15 - 1  # days since 1970 are 16-bit integers
VALUES = {
    "operating_income": "income",
    "parent_holder_net_profit": "profit",
    "indicator_050": "i50",
    "indicator_101": "i101",
    "indicator_200": "i200",
}


def read_history(path: str, ids: list[str]) -> Any:
    """Returns a row for each declaration: the subject's newest report then, with yoy and ttm."""
    schema = {"id": pl.Int32, "subject": pl.String, "concept": pl.String}
    schema |= dict.fromkeys(["day", "known", "quarter"], pl.Int32) | dict.fromkeys(ids, pl.Float64)
    reports = pl.scan_csv(path, has_header=False, schema=schema)
    reports = reports.select("subject", "concept", "known", "quarter", *VALUES).rename(VALUES)
    declared = reports.sort("subject", "known").collect().iter_rows(named=True)
    rows = []
    for _, own in itertools.groupby(declared, lambda report: report["subject"]):
        quarters = {}
        for report in own:
            quarters[report["quarter"]] = report
            last = max(quarters)
            year = [quarters[q]["income"] for q in range(last - 3, last + 1) if q in quarters]
            ago = quarters.get(last - 4, {}).get("i50")
            ttm = sum(year) if len(year) == 4 else None
            rows.append(quarters[last] | {"known": report["known"], "ago": ago, "ttm": ttm})
    history = pl.DataFrame(rows, infer_schema_length=None).with_columns(
        c.known.cast(pl.Int16),
        until=c.known.shift(-1).over("subject").fill_null(FOREVER).cast(pl.Int16),
        yoy=(c.i50 - c.ago) / c.ago.abs(),
    )
    return history.sort("known").rechunk()  # the rows of one day lie close together


def newest_of(history: Any) -> Any:
    below = c.i50.rank("min").over("concept") - 1
    others = (c.i50.count().over("concept") - 1).clip(1)
    return history.filter(c.until == FOREVER).with_columns(part=below / others).rechunk()


def arrays(frame: Any) -> dict[str, Any]:
    return {column.name: column.to_numpy() for column in frame}


def smallest(keys: Any) -> Any:
    """Returns the positions of a page of the smallest keys, in order and with NaN last."""
    if len(keys) <= PAGE:
        return keys.argsort()
    top = keys.argpartition(PAGE)[:PAGE]
    return top[keys[top].argsort()]


class Polars:
    def __init__(self, path: str, ids: list[str]) -> None:
        history = read_history(path, ids)
        self.history, self.newest = history.lazy(), newest_of(history).lazy()
        self.columns = [c.subject, c.income, (c.profit / c.i200).alias("ratio")]

    def screen(self, q: dict[str, float]) -> Any:
        frame = self.newest
        keep = (c.income > q["x"]) & (c.i50 < q["y"]) & (c.i101 > q["z"])
        if "day" in q:
            day = int(q["day"])
            frame, keep = self.history, keep & (c.known <= day) & (c.until > day)
        if "growth" in q:
            keep &= (c.yoy > q["growth"]) & (c.ttm > q["x"])
        if "part" in q:
            keep &= c.part < q["part"]
        matches = frame.filter(keep).select(self.columns).top_k(PAGE, by="ratio")
        return matches.sort("ratio", descending=True, nulls_last=True).collect()


class NumPy:
    def __init__(self, path: str, ids: list[str]) -> None:
        history = read_history(path, ids)
        self.history, self.newest = arrays(history), arrays(newest_of(history))

    def screen(self, q: dict[str, float]) -> Any:
        a = self.history if "day" in q else self.newest
        keep = (a["income"] > q["x"]) & (a["i50"] < q["y"]) & (a["i101"] > q["z"])
        if "day" in q:
            day = int(q["day"])
            keep &= (a["known"] <= day) & (a["until"] > day)
        if "growth" in q:
            keep &= (a["yoy"] > q["growth"]) & (a["ttm"] > q["x"])
        if "part" in q:
            keep &= a["part"] < q["part"]
        rows = keep.nonzero()[0]
        ratio = a["profit"][rows] / a["i200"][rows]
        top = smallest(-ratio)
        return a["subject"][rows[top]], a["income"][rows[top]], ratio[top]
