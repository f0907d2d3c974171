"""The screener of examples/screener in polars and NumPy. dayrequests.go has our requests.

daypeers.go writes a file with a row for each stock that is not delisted, in which every formula is
already computed. A filter is that of a request, such as {"column": "p_e", "max": 20}.
"""

import importlib
from typing import Any

pl: Any = importlib.import_module("polars")

PAGE = 25
SORT_KEY = "market_cap_usd"
TEXTS = ("subject", "currency", "report_date", "sector")

Filters = list[dict[str, Any]]


def read(file: str) -> Any:
    texts = pl.read_csv(file, infer_schema=False)
    return texts.with_columns(pl.exclude(*TEXTS).cast(pl.Float64)).rechunk()


def passes(values: Any, bound: dict[str, Any]) -> Any:
    return values >= bound["min"] if "min" in bound else values <= bound["max"]


class Polars:
    def __init__(self, file: str, shown: list[str]) -> None:
        self.stocks = read(file)
        self.shown = ["subject", *shown]

    def screener(self, filters: Filters) -> Any:
        return (
            self.stocks.lazy()
            .filter(passes(pl.col(f["column"]), f) for f in filters)
            .select(self.shown)
            .top_k(PAGE, by=SORT_KEY)
            .sort(SORT_KEY, descending=True, nulls_last=True)
            .collect()
        )


class NumPy:
    def __init__(self, file: str, shown: list[str]) -> None:
        self.stocks = {column.name: column.to_numpy() for column in read(file)}
        self.shown = [self.stocks[name] for name in ("subject", *shown)]
        self.keys = -self.stocks[SORT_KEY]

    def screener(self, filters: Filters) -> Any:
        matches = passes(self.stocks[filters[0]["column"]], filters[0])
        for f in filters[1:]:
            matches &= passes(self.stocks[f["column"]], f)
        rows = matches.nonzero()[0]
        if len(rows) > PAGE:
            rows = rows[self.keys[rows].argpartition(PAGE)[:PAGE]]
        page = rows[self.keys[rows].argsort()]
        return [column[page] for column in self.shown]
