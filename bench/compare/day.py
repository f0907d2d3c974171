"""The screener of examples/screener in polars and NumPy. dayrequests.go has our requests.

daypeers.go writes a file with a row for each stock that is not delisted, in which every formula is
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


class ServedPolars(Polars):
    """Also does the other work of a request, except for HTTP and the notices. peer.py has parsed the filters from JSON."""

    def __init__(self, file: str, shown: list[str]) -> None:
        super().__init__(file, shown)
        self.secret = os.urandom(32)
        claims = {"sub": "u1", "aud": "kamaitachi", "exp": int(time.time()) + 7200, "screens": ["screener", "movers", "stock"]}
        signed = encode(b'{"alg":"HS256"}') + b"." + encode(json.dumps(claims).encode())
        self.token = signed + b"." + self.signature(signed)

    def signature(self, signed: bytes) -> bytes:
        return encode(hmac.digest(self.secret, signed, "sha256"))

    def check_token(self) -> None:
        signed, _, signature = self.token.rpartition(b".")
        header, claims = (json.loads(base64.urlsafe_b64decode(part + b"==")) for part in signed.split(b"."))
        is_valid = header["alg"] == "HS256" and hmac.compare_digest(signature, self.signature(signed)) and claims["exp"] > time.time()
        if not is_valid or claims["aud"] != "kamaitachi" or "screener" not in claims["screens"]:
            raise PermissionError("the token is rejected")

    def screener(self, filters: Filters) -> Any:
        self.check_token()
        page = super().screener(filters)
        self.response = gzip.compress(page.write_json().encode(), compresslevel=1)
        return page


def encode(data: bytes) -> bytes:
    return base64.urlsafe_b64encode(data).rstrip(b"=")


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
