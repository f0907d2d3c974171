"""The application's screens in polars and NumPy. application.go has our requests.

apppeers.go writes the data, in which a stock's number is its row in newest.csv:

- newest.csv has the columns of the screener, ready for each stock;
- closes.csv has each stock's last close on each day, and the product of its splits until then;
- filed.csv has the trailing EPS and the shares from each declaration on, both before all splits.

An overdue or delisted stock has no values in the first two files.
As in an application's own code, a filter that is not set is no part of the query.
"""

import importlib
from typing import Any

pl: Any = importlib.import_module("polars")
c = pl.col

PAGE = 20
FOREVER = 2**15 - 1  # days since 1970 are 16-bit integers


class Polars:
    def __init__(self, directory: str) -> None:
        def read(name: str, *floats: str) -> Any:
            types = dict.fromkeys(floats, pl.Float64)
            return pl.read_csv(f"{directory}/{name}.csv", schema_overrides=types).rechunk()

        self.newest = read("newest", "close", "move", "pe", "cap", "growth")
        days = read("closes", "close", "factor").partition_by("day", as_dict=True)
        self.closes = {day: frame.drop("day") for (day,), frame in days.items()}
        filed = read("filed", "eps", "shares").cast({"known": pl.Int16}).sort("known")
        until = c.known.shift(-1).over("stock").fill_null(FOREVER)
        self.filed = filed.with_columns(until=until).filter(c.until > min(self.closes)).rechunk()
        self.subject = pl.lit(self.newest["subject"]).gather(c.stock)

    def screener(self, q: dict[str, float]) -> Any:
        matches = self.newest.lazy().filter(c.pe <= q["max_pe"])
        return matches.bottom_k(PAGE, by="pe").sort("pe").collect()

    def value(self, q: dict[str, float]) -> Any:
        day = int(q["day"])
        close, factor = self.closes[day]
        price = pl.lit(close * factor).gather(c.stock)
        return (
            self.filed.lazy()
            .filter((c.known <= day) & (c.until > day))
            .select("stock", cap=price * c.shares, pe=price / c.eps)
            .filter((c.pe > 0) & (c.pe < q["pe"]) & (c.cap > q["cap"]))
            .top_k(PAGE, by="cap")
            .sort("cap", descending=True)
            .select(self.subject, "cap", pl.lit(close).gather(c.stock), "pe")
            .collect()
        )


def first_page(rows: Any, keys: Any) -> Any:
    """Returns the rows with the smallest keys, in order."""
    top = keys.argpartition(min(PAGE, len(keys) - 1))[:PAGE]
    return rows[top[keys[top].argsort()]]


class NumPy:
    def __init__(self, directory: str) -> None:
        frames = Polars(directory)
        self.newest = {column.name: column.to_numpy() for column in frames.newest}
        self.filed = {column.name: column.to_numpy() for column in frames.filed}
        self.closes = {day: [x.to_numpy() for x in frame] for day, frame in frames.closes.items()}

    def screener(self, q: dict[str, float]) -> Any:
        pe = self.newest["pe"]
        rows = (pe <= q["max_pe"]).nonzero()[0]
        page = first_page(rows, pe[rows])
        return [column[page] for column in self.newest.values()]

    def value(self, q: dict[str, float]) -> Any:
        day, filed = int(q["day"]), self.filed
        valid = ((filed["known"] <= day) & (filed["until"] > day)).nonzero()[0]
        stock, (close, factor) = filed["stock"][valid], self.closes[day]
        price = (close * factor)[stock]
        pe, cap = price / filed["eps"][valid], price * filed["shares"][valid]
        rows = ((pe > 0) & (pe < q["pe"]) & (cap > q["cap"])).nonzero()[0]
        page = first_page(rows, -cap[rows])
        return self.newest["subject"][stock[page]], cap[page], close[stock[page]], pe[page]
