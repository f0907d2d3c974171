"""Formulas and saved screens in the catalog (docs/guides/formulas.md)."""

from __future__ import annotations

import math
import warnings
from dataclasses import replace
from typing import Any, Dict, Generator, Iterable, List, Optional, Sequence, Tuple, TypeVar, Union

from . import _answers as answers
from . import _filters
from ._asked import Expressions, Names, expressions, names, selected, sort_key
from ._calls import Request
from ._columns import texts
from ._market import eastern_midnights, market_of, stores_instants
from ._notices import warn
from ._pages import joined_by_date, paged
from ._params import Params, encoded
from ._returns import TRADING_DAY, Performance, returns_request, trading_range
from ._screens import _knowledge, _page, screen
from .errors import NotFoundError
from .table import Table, joined
from .times import Time, as_of, moments, reading

T = TypeVar("T")
Steps = Generator[Request[Any], Any, T]
Fields = Dict[str, Any]

_TEXTS = ("title", "unit", "format")  # in the order of their bits in Indicator.set
_BY_DAY, _AT_DATE = 1, 2  # values of known


def define(
    name: str,
    expression: str,
    *,
    table: Union[str, int] = "",
    title: Optional[str] = None,
    unit: Optional[str] = None,
    format: Optional[str] = None,
    topic: Optional[str] = None,
    fresh: Optional[str] = None,
) -> Generator[Request[Any], Any, int]:
    """Defines a formula, which queries use like an indicator of the table. It returns the applied index that shows it.

    ``format`` is how the results of screens display it, such as ``"0.0%"``. ``topic`` is the universe of functions such as pct.
    That universe has no overdue or delisted subjects. ``fresh="none"`` keeps them, a span such as ``"0d"`` replaces the table's
    limit of age, and ``""`` restores it.
    Defining a name again replaces the expression, and keeps the texts that are not given.
    """
    stored = _table((yield _tables()), table)
    old: Fields = next((f for f in stored["formulas"] if f["id"] == name), {})
    given = {"title": title, "unit": unit, "format": format, "topic": topic, "fresh": fresh}
    formula = {**old, "id": name, "expression": expression, **{key: text for key, text in given.items() if text is not None}}
    applied: int = yield _put({"name": stored["name"], "formulas": [formula]})
    return applied


def delete_formulas(ids: Names, *, table: Union[str, int] = "") -> Generator[Request[Any], Any, int]:
    """Deletes formulas of a table, all or none. What another formula or a saved screen needs cannot be deleted."""
    stored = _table((yield _tables()), table)
    applied: int = yield _put({"name": stored["name"], "formulas": [{"id": name, "delete": 1} for name in names(ids)]})
    return applied


def formulas() -> Request[Table]:
    """Asks for the formulas of all tables, one row each. The column fresh is there if a formula has that setting."""

    def read(answer: Fields, applied: int) -> Table:
        rows = [{"table": t["name"], **f} for t in answer["tables"] for f in t["formulas"]]
        fresh = ["fresh"] if any(row["fresh"] for row in rows) else []
        return _listing(rows, ("table", "id", "expression", *_TEXTS, "topic", *fresh), applied)

    return Request("TABLES", None, read)


def save_screen(
    name: str,
    where: str = "",
    *,
    title: str = "",
    dates: Union[str, Iterable[Time], None] = None,
    every: str = "",
    known_at: Optional[Time] = None,
    limit: Optional[int] = 0,
    **arguments: Any,
) -> Generator[Request[Any], Any, int]:
    """Saves a screen under a name, or replaces it whole. It takes the arguments of screen, or with ``dates`` those of screen_at_dates.

    A ``known_at`` that is relative to ``at`` follows the date that ``run_saved`` gives.
    """
    at = as_of(arguments.pop("at", None))
    fields = {**(screen(where, **arguments).fields or {}), "at": at, "name": name, "title": title, "notices": 0}
    for key in ("subjects", "report_types"):
        if fields[key] == selected(()):
            raise ValueError(f"{key} is empty, so the saved screen would never have a row: omit it")
    fields.update({} if known_at is None and dates is None else _known(known_at))
    fields.update(dates=_dates(dates, every), limit=-1 if limit is None else limit)
    tables = yield _tables()
    owner = _table(tables, fields.pop("table"))["name"]
    others = [t["name"] for t in tables if t["name"] != owner and any(s["name"] == name for s in t["screens"])]
    moved = [{"name": other, "screens": [{"name": name, "delete": 1}]} for other in others]
    applied: int = yield _put(*moved, {"name": owner, "screens": [fields]})
    return applied


def delete_screen(name: str) -> Generator[Request[Any], Any, int]:
    """Deletes a saved screen."""
    table, _ = _saved((yield _tables()), name)
    applied: int = yield _put({"name": table, "screens": [{"name": name, "delete": 1}]})
    return applied


def saved_screens() -> Request[Table]:
    """Asks for the saved screens, one row each, with their expressions."""

    def read(answer: Fields, applied: int) -> Table:
        rows = [{**s, "table": t["name"]} for t in answer["tables"] for s in t["screens"]]
        for row in rows:
            row["columns"] = ", ".join(f"{c['as']} = {c['of']}" if c["as"] else c["of"] for c in row["columns"])
            row["sort"] = ", ".join(f"{key['of']} {'asc' if key['order'] else 'desc'}" for key in row["sort"])
        return _listing(rows, ("name", "table", "title", "where", "columns", "sort", "topic", "among", "fresh"), applied)

    return Request("TABLES", None, read)


def run_saved(
    name: str,
    *,
    at: Optional[Time] = None,
    dates: Union[str, Iterable[Time], None] = None,
    every: str = "",
    known_at: Optional[Time] = None,
    offset: Optional[int] = None,
    limit: Optional[int] = None,
    params: Params = None,
    sort: Expressions = (),
    topic: str = "",
    subjects: Optional[Names] = None,
    filters: _filters.Filters = (),
    select: Expressions = (),
) -> Generator[Request[Any], Any, Table]:
    """Runs a saved screen. The arguments that are given override its own; ``limit=-1`` is all rows.

    With ``dates``, given or saved, the result is that of screen_at_dates, and otherwise that of screen.
    ``filters`` are further conditions on its columns, such as ``[{"column": "pe", "max": 20}]`` (docs/reference/end-users.md#filters).
    ``select`` names the columns to return.
    """
    fields, many = yield from _resolve(name, at, _dates(dates, every), known_at, overrides(params, sort, topic, subjects, filters, select))
    grouped = bool(fields["top_per"]["by"])

    def page(skip: int, size: int) -> Request[Table]:
        if not many:
            return Request("SCREEN", _page(fields, skip, size), answers.screen(grouped, skip))
        read = answers.screen_at_dates(many["dates"], grouped, skip)
        return Request("BACKTEST", {"screen": _page(fields, skip, size), **many}, read, replies=len(many["dates"]))

    skip, size = fields["offset"] if offset is None else offset, fields["limit"] if limit is None else limit
    first = paged(page, skip, size, joined_by_date if many else joined, fields["subjects"])
    result: Table = yield first
    if first.complete:
        result = yield from first.complete(result)
    warn(result)
    return result


def explain_saved(
    name: str,
    subject: str,
    *,
    at: Optional[Time] = None,
    known_at: Optional[Time] = None,
    params: Params = None,
    filters: _filters.Filters = (),
) -> Generator[Request[Any], Any, Table]:
    """Asks why a subject satisfies the condition of a saved screen, or not, as explain does."""
    fields, many = yield from _resolve(name, at, [], known_at, overrides(params, filters=filters))
    if many:
        raise ValueError(f"the saved screen {name!r} has {len(many['dates'])} dates: give one in at")
    result: Table = yield Request("EXPLAIN", {"screen": fields, "subject": subject}, answers.explanation)
    warn(result)
    return result


def saved_returns(
    name: str,
    *,
    price: str,
    dates: Union[str, Iterable[Time], None] = None,
    every: str = "",
    known_at: Optional[Time] = None,
    offset: Optional[int] = None,
    limit: Optional[int] = None,
    benchmark: str = "",
    quantiles: Optional[int] = None,
    cost: float = 0.0,
    delay: int = 1,
    all_holdings: bool = True,
    zero_is_loss: bool = False,
    params: Params = None,
    sort: Expressions = (),
    topic: str = "",
    subjects: Optional[Names] = None,
    weight: str = "",
) -> Generator[Request[Any], Any, Performance]:
    """Computes what a saved screen would have earned, as backtest does. The dates and the page override its own."""
    if math.isnan(cost):
        raise ValueError("cost is NaN: want a fraction such as 0.001")
    seconds = trading_range(dates) if every == TRADING_DAY else _dates(dates, every)
    fields, many = yield from _resolve(name, None, seconds, known_at, overrides(params, sort, topic, subjects))
    if not many:
        raise ValueError(f"the saved screen {name!r} has no dates: give them in dates")
    page = _page(fields, fields["offset"] if offset is None else offset, fields["limit"] if limit is None else limit)
    asked = {"backtest": {"screen": page, **many}, "price": price, "benchmark": benchmark, "quantiles": quantiles, "cost": cost}
    result: Performance = yield returns_request({**asked, "delay": delay, "all_holdings": int(all_holdings)}, zero_is_loss, weight, every)
    warn(result)
    return result


def overrides(
    params: Params = None,
    sort: Expressions = (),
    topic: str = "",
    subjects: Optional[Names] = None,
    filters: _filters.Filters = (),
    select: Expressions = (),
) -> Fields:
    """Returns the fields that replace those of a saved screen. An empty list of subjects selects none."""
    keys = selected(subjects)
    narrowed = {"filters": _filters.encoded(filters), "select": list(map(str, expressions(select)))}
    return {"params": encoded(params), "sort": [sort_key(key) for key in expressions(sort)], "topic": topic, "subjects": keys, **narrowed}


def _resolve(
    name: str, at: Optional[Time], dates: List[int], known_at: Optional[Time], replaced: Fields
) -> Generator[Request[Any], Any, Tuple[Fields, Fields]]:
    """Returns the fields of a saved screen with the dates that override its own, and those of its back-test, if it is one."""
    if at is not None and dates:
        raise ValueError("at and dates exclude each other")
    if not name:
        raise NotFoundError(f"unknown saved screen {name!r}")
    known = {} if known_at is None else _known(known_at)
    asked = {"screen": {"saved": name, "at": as_of(at), "known_at": known.pop("known_at", None), **replaced}, "dates": dates, **known}
    many: Fields = yield Request("RESOLVE", {"backtest": asked}, lambda response, _: response["backtest"])
    fields = many.pop("screen")
    if not many["dates"] and fields["at"] is None and known.get("known") == _AT_DATE:
        raise ValueError(f"known_at is {known_at!r}, which requires a date in at")
    midnights = eastern_midnights([reading(at)])
    if midnights and (yield from stores_instants((yield market_of(fields["table"])), fields, midnights)):
        fields["at"] = midnights[0].date
    return fields, many if many["dates"] else {}


def changed_texts(indicator: Fields) -> int:
    """Returns the field set of an indicator that is written, in place of its key update."""
    if not indicator.pop("update", False):
        return 0
    return sum(1 << bit for bit, text in enumerate(_TEXTS) if indicator.get(text) is not None)


def warn_of_kept_texts(written: List[Fields], applied: int) -> Steps[None]:
    """Warns if a write gave an existing indicator another title or unit without asking to update it."""
    given = [(t["name"], i) for t in written for i in t["indicators"] if not i["set"] and (i.get("title") or i.get("unit"))]
    if not given:
        return
    tables = yield replace(_tables(), at_least=applied)  # also for a client with any_age
    stored = {(t["name"], i["id"]): i for t in tables for i in t["indicators"]}
    for table, new in given:
        old = stored.get((table, new["id"]), new)
        if any(new.get(text) and new[text] != old[text] for text in ("title", "unit")):
            warnings.warn(f'indicator {new["id"]} of table {table} keeps its title and unit; "update": True changes them', stacklevel=2)
            return


def _tables() -> Request[List[Fields]]:
    return Request("TABLES", None, lambda catalog, _: catalog["tables"])


def _put(*tables: Fields) -> Request[int]:
    return Request("PUT_TABLES", {"tables": list(tables)}, answers.index)


def _table(tables: List[Fields], table: Union[str, int]) -> Fields:
    for t in tables:
        if str(table or 1) in (t["name"], str(t["number"])):
            return t
    raise NotFoundError(f"unknown table {table!r}")


def _saved(tables: List[Fields], name: str) -> Tuple[str, Fields]:
    for t in tables:
        for s in t["screens"]:
            if s["name"] == name:
                return t["name"], s
    raise NotFoundError(f"unknown saved screen {name!r}")


def _dates(dates: Union[str, Iterable[Time], None], every: str) -> List[int]:
    seconds = [] if dates is None else list(moments(dates, every))
    if not seconds and (dates is not None or every):
        raise ValueError("dates is empty: at least one is required")
    return seconds


def _known(known_at: Optional[Time]) -> Fields:
    known, lag, day = _knowledge(known_at)
    return {"known": 0 if known == _BY_DAY else known, "lag": lag, "known_at": as_of(day)}


def _listing(rows: List[Fields], columns: Sequence[str], applied: int) -> Table:
    listing = Table({name: texts([row[name] for row in rows]) for name in columns}, len(rows))
    listing.applied = applied
    return listing
