"""The screener of examples/screener in polars and NumPy. dayrequests.go has our requests.

daypeers.go writes the node's JSON row of each stock that is not delisted, in which every formula is
already computed. A filter is that of a request, such as {"column": "p_e", "max": 20}.
"""

import base64
import gzip
import hmac
import importlib
import json
import os
import time
from typing import Any

pl: Any = importlib.import_module("polars")

PAGE = 25
SORT_KEY = "market_cap_usd"
TAGS = ("currency", "sector")
TEXTS = ("subject", "report_date", *TAGS)

Filters = list[dict[str, Any]]


def read_rows(file: str) -> list[Any]:
    with open(file, encoding="utf-8") as rows:
        return list(json.load(rows))


def read(file: str) -> Any:
    """Returns a frame of the stocks, in which a tag is its only text."""
    rows = [{"subject": row["subject"]["subject"], **row["data"]} for row in read_rows(file)]
    for row in rows:
        row.update({tag: row[tag][0] if row[tag] else None for tag in TAGS})
    return pl.DataFrame(rows, schema={name: pl.String if name in TEXTS else pl.Float64 for name in rows[0]}).rechunk()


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


def encode(data: bytes) -> bytes:
    return base64.urlsafe_b64encode(data).rstrip(b"=")


class Token:
    """A customer's token, with the secret that has signed it."""

    def __init__(self) -> None:
        self.secret = os.urandom(32)
        claims = {"sub": "u1", "aud": "kamaitachi", "exp": int(time.time()) + 7200, "screens": ["screener", "movers", "stock"]}
        signed = encode(b'{"alg":"HS256"}') + b"." + encode(json.dumps(claims).encode())
        self.text = signed + b"." + self.signature(signed)

    def signature(self, signed: bytes) -> bytes:
        return encode(hmac.digest(self.secret, signed, "sha256"))

    def check(self) -> None:
        signed, _, signature = self.text.rpartition(b".")
        header, claims = (json.loads(base64.urlsafe_b64decode(part + b"==")) for part in signed.split(b"."))
        is_valid = header["alg"] == "HS256" and hmac.compare_digest(signature, self.signature(signed)) and claims["exp"] > time.time()
        if not is_valid or claims["aud"] != "kamaitachi" or "screener" not in claims["screens"]:
            raise PermissionError("the token is rejected")


class ServedPolars(Polars):
    """Also does the other work of a request, except for HTTP and the notices. peer.py has parsed the filters from JSON."""

    def __init__(self, file: str, shown: list[str]) -> None:
        super().__init__(file, shown)
        self.token = Token()

    def screener(self, filters: Filters) -> Any:
        self.token.check()
        page = super().screener(filters)
        self.response = gzip.compress(page.write_json().encode(), compresslevel=1)
        return page


class NumPy:
    def __init__(self, file: str, shown: list[str]) -> None:
        self.stocks = {column.name: column.to_numpy() for column in read(file)}
        self.shown = [self.stocks[name] for name in ("subject", *shown)]
        self.keys = -self.stocks[SORT_KEY]

    def find(self, filters: Filters) -> tuple[int, Any]:
        """Returns the number of matches, and the positions of the first page."""
        matches = passes(self.stocks[filters[0]["column"]], filters[0])
        for f in filters[1:]:
            matches &= passes(self.stocks[f["column"]], f)
        rows = matches.nonzero()[0]
        total = len(rows)
        if total > PAGE:
            rows = rows[self.keys[rows].argpartition(PAGE)[:PAGE]]
        return total, rows[self.keys[rows].argsort()]

    def screener(self, filters: Filters) -> Any:
        _, page = self.find(filters)
        return [column[page] for column in self.shown]


class ServedNumPy(NumPy):
    """Does the work of ServedPolars, and its response has the node's total and rows."""

    def __init__(self, file: str, shown: list[str]) -> None:
        super().__init__(file, shown)
        self.token = Token()
        self.names = shown
        self.subjects = [row["subject"] for row in read_rows(file)]
        self.to_json = json.JSONEncoder(separators=(",", ":"), check_circular=False).encode

    def screener(self, filters: Filters) -> Any:
        self.token.check()
        total, page = self.find(filters)
        columns = [column[page] for column in self.shown]
        cells = zip(*map(json_values, self.names, columns[1:]))
        rows = [{"subject": self.subjects[i], "data": dict(zip(self.names, row))} for i, row in zip(page.tolist(), cells)]
        self.response = gzip.compress(self.to_json({"total": total, "data": rows}).encode(), compresslevel=1)
        return columns


def json_values(name: str, column: Any) -> list[Any]:
    """Returns a column as the node prints it: a tag is a list, and NaN is null."""
    if name in TAGS:
        return [[text] for text in column.tolist()]
    return [value if value == value else None for value in column.tolist()]
