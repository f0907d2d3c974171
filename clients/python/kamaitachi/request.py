"""The queries: a function for each, which makes a request that a client sends.

Client and AsyncClient have a method of the same name and arguments for each of them. The functions are for
Client.pipeline, which sends many requests without waiting for each answer::

    months = client.pipeline(request.snapshot("revenue", topic="us_listed", at=m, known_at=m) for m in ends)

Names (ids, subjects, report_types) are a list, or a text with commas; an empty list selects none.
Times are whatever kamaitachi.times
reads: texts, dates, datetimes, Timestamps. ``table`` is a name or a number; "" is table 1.

``limit=None`` is all rows. A result of more than 10,000 rows is fetched page by page, all at one applied index.
If the data change in between, the call starts over, up to three times, and then raises DataChangedError.
"""

from __future__ import annotations

from typing import Any, Callable, Dict, Generator, Iterable, List, Mapping, Optional, Tuple, Union

from . import _answers as answers
from ._asked import MORE, SUPERSEDED, Names, first, limited, names, ranking, selected, selection, view
from ._calls import Request
from ._feeds import feeds
from ._fresh import fresh_of_ranking
from ._market import in_market, local_range, with_local_periods
from ._notices import Staleness, marked, warn
from ._pages import MAX_PAGE, at_one_index, joined_by_day, paged, table_indexes
from ._returns import backtest
from ._screens import explain, groups, screen, screen_at_dates
from .table import Table, joined
from .times import Time, bounds, dates, upper

__all__ = [
    "backtest",
    "catalog",
    "explain",
    "feeds",
    "get",
    "groups",
    "period",
    "ping",
    "recent",
    "screen",
    "screen_at_dates",
    "search",
    "select_period",
    "snapshot",
    "subjects",
    "values",
]


def ping() -> Request[None]:
    """Asks a node for an empty answer."""
    return Request("PING", None, answers.nothing)


@in_market
def snapshot(
    ids: Names,
    *,
    subjects: Optional[Names] = None,
    topic: str = "",
    tag: str = "",
    keyword: str = "",
    exact: bool = False,
    field: str = "",
    order: str = "desc",
    offset: int = 0,
    limit: Optional[int] = 0,
    at: Optional[Time] = None,
    known_at: Optional[Time] = None,
    start: Optional[Time] = None,
    end: Optional[Time] = None,
    report_types: Optional[Names] = None,
    table: Union[str, int] = "",
    fresh: str = "",
) -> Request[Table]:
    """Asks for one report of each subject, the newest one, ranked by a field.

    The subjects are a list, all of a topic, or those of a topic that have a tag of a kind whose text
    contains the keyword (exact: is the keyword). The overdue and delisted subjects of a topic are left out, as in a
    screen; ``fresh="none"`` keeps them.

    ``at`` takes the newest reports whose period had ended by then, ``known_at`` only what had been declared by
    then. ``start`` and ``end`` bound the dates of the reports.
    By default the result has all named subjects, or else 10 rows; ``limit=None`` is all rows.
    """
    asked = names(ids)
    fields: Dict[str, Any] = {
        "view": view(asked, table, report_types, known_at, MORE),
        "ranking": ranking(field, order),
        "timestamp": upper(at),
        "notices": 1,
        "range": bounds(start, end),
        "fresh": fresh_of_ranking(fresh, named=not topic),
    }
    if tag:
        if subjects is not None:
            raise ValueError("subjects and tag are both given: a tag selects from a topic")
        fields["selection"] = selection(topic, tag, keyword, exact)
        return paged(_ranking_page("SELECT_SNAPSHOT", fields, asked), offset, limit)
    fields["subjects"], fields["topic"] = selected(subjects), topic
    return paged(_ranking_page("SNAPSHOT", fields, asked), offset, limit, named=fields["subjects"])


def _ranking_page(operation: str, fields: Dict[str, Any], ids: List[str]) -> Callable[[int, int], Request[Table]]:
    """Returns the function that makes the request for one page of a ranking."""
    read = answers.result(ids)
    return lambda skip, size: Request(operation, {**fields, "ranking": {**fields["ranking"], "offset": skip, "limit": size}}, read)


@in_market
def period(
    ids: Names,
    subjects: Names,
    *,
    start: Optional[Time] = None,
    end: Optional[Time] = None,
    known_at: Optional[Time] = None,
    superseded: bool = False,
    report_types: Optional[Names] = None,
    table: Union[str, int] = "",
    adjusted: bool = False,
) -> Request[Table]:
    """Asks for all reports of subjects between two dates, newest first.

    ``superseded`` shows also what a later declaration of the same report has replaced.
    ``adjusted`` gives stored values and formulas in the shares of the query's last day, so that a split is no jump.
    """
    asked, keys = names(ids), selected(subjects)
    fields = {
        "view": view(asked, table, report_types, known_at, SUPERSEDED * superseded),
        "subjects": keys,
        "range": bounds(start, end),
        "adjusted": int(adjusted),
    }
    return Request("PERIOD", fields, answers.result(asked), first(keys))


def recent(
    ids: Names,
    subjects: Names,
    *,
    limit: Optional[int] = 8,
    periods: Optional[Iterable[Time]] = None,
    known_at: Optional[Time] = None,
    superseded: bool = False,
    report_types: Optional[Names] = None,
    table: Union[str, int] = "",
    adjusted: bool = False,
) -> Request[Table]:
    """Asks for the newest reports of each subject, or for those of certain dates (periods). ``adjusted`` is as in period."""
    asked, keys = names(ids), selected(subjects)
    ends = [periods] if isinstance(periods, str) else list(() if periods is None else periods)
    if periods is not None and not ends:
        report_types = ()  # No date is impossible, so a query of no periods asks for no report type instead.
    fields: Dict[str, Any] = {
        "view": view(asked, table, report_types, known_at, SUPERSEDED * superseded),
        "subjects": keys,
        "periods": dates(ends),
        "limit": limited(limit),
        "adjusted": int(adjusted),
    }
    return with_local_periods(Request("RECENT", fields, answers.result(asked), first(keys)), ends)


@in_market
def select_period(
    ids: Names,
    topic: str,
    tag: str,
    *,
    keyword: str = "",
    exact: bool = False,
    field: str = "",
    order: str = "desc",
    offset: int = 0,
    limit: Optional[int] = 10,
    start: Optional[Time] = None,
    end: Optional[Time] = None,
    known_at: Optional[Time] = None,
    report_types: Optional[Names] = None,
    table: Union[str, int] = "",
) -> Request[Table]:
    """Ranks, report date by report date, the subjects of a topic that have a tag. offset and limit count in
    each of the dates."""
    asked = names(ids)
    fields = {
        "selection": selection(topic, tag, keyword, exact),
        "view": view(asked, table, report_types, known_at, MORE),
        "ranking": ranking(field, order),
        "notices": 1,
        "range": bounds(start, end),
    }
    return paged(_ranking_page("SELECT_PERIOD", fields, asked), offset, limit, joined_by_day)


def get(subject: str, *, table: Union[str, int] = "") -> Request[Table]:
    """Asks for all reports of one subject with all indicators of a table, oldest first."""
    return Request("GET", {"table": str(table), "subject": subject}, answers.result(()), subject)


def catalog() -> Request[Table]:
    """Asks for the indicators of all tables."""
    return Request("TABLES", None, answers.catalog)


# Questions whose answer may take several requests. They yield each and are sent its result.

_PAGE = 1_000  # subjects with their reports


def search(
    subjects: Optional[Names] = None,
    *,
    start: Optional[Time] = None,
    end: Optional[Time] = None,
    table: Union[str, int] = "",
) -> Generator[Request[Table], Table, Table]:
    """Asks for the reports of several subjects, or of all, with all indicators of a table: what it takes to
    load a table into pandas. It is fetched page by page, all at one applied index."""
    span = yield from local_range(str(table), start, end)
    fields = {"table": str(table), "subjects": selected(subjects), "range": bounds(**span), "limit": _PAGE}
    read = answers.result(())

    def following(pages: List[Table]) -> Optional[Request[Table]]:
        done = len(pages) * _PAGE
        return Request("SEARCH", {**fields, "offset": done}, read) if done < (pages[0].total or 0) else None

    pages = yield from at_one_index(Request("SEARCH", {**fields, "offset": 0}, read), following, table_indexes)
    return _warned(joined([page for page in pages if len(page)] or pages[:1]))


def subjects(
    topic: str = "",
    *,
    tags: Optional[Mapping[str, str]] = None,
    at: Optional[Time] = None,
    limit: Optional[int] = None,
    q: str = "",
) -> Generator[Request[Any], Any, Table]:
    """Asks for subjects with their attributes, topics and tags, in the order of their keys.

    ``tags`` takes only those that have all of them; an empty text is any text of the kind. ``at`` shows them as
    they were on a day. ``q`` searches codes, names and pinyin initials, ignoring case, and returns up to 10,000
    matches, the best first.
    """
    wanted = [{"kind": kind, "text": text} for kind, text in (tags or {}).items()]
    fields = {"topic": topic, "tags": wanted, "at": upper(at)}
    if q:
        _check_limit(limit)
        matches: Table = yield Request("SUBJECTS", {**fields, "q": q, "limit": limit or MAX_PAGE}, answers.subjects)
        return _warned(matches)
    found, applied, stale = yield from _listing("SUBJECTS", fields, "subjects", "key", limit)
    return _warned(marked(answers.subjects({"subjects": found}, applied), stale))


def values(
    of: str = "topic", *, topic: str = "", at: Optional[Time] = None, limit: Optional[int] = None
) -> Generator[Request[Any], Any, Table]:
    """Asks which topics there are, or which texts of a kind of tag (``of="tag.concept"``), and how many subjects
    have each, today or on a day."""
    fields = {"of": of, "topic": topic, "at": upper(at)}
    found, applied, stale = yield from _listing("VALUES", fields, "values", "value", limit)
    return _warned(marked(answers.values({"values": found}, applied), stale))


_Listed = Tuple[List[Dict[str, Any]], int, Optional[Staleness]]  # the items of a listing, their applied index, and their delay


def _warned(result: Table) -> Table:
    """Issues the warnings of a result of several requests, and returns it."""
    warn(result)
    return result


def _check_limit(limit: Optional[int]) -> None:
    if limit is not None and limit < 1:
        raise ValueError(f"limit is {limit}: want at least 1, or None for all")


def _listing(operation: str, fields: Dict[str, Any], items: str, key: str, limit: Optional[int]) -> Generator[Request[Any], Any, _Listed]:
    """Asks for a listing page by page, each from the last key of the one before it on."""
    _check_limit(limit)

    def page(after: str, done: int) -> Request[_Listed]:
        size = MAX_PAGE if limit is None else min(limit - done, MAX_PAGE)
        asked = {**fields, "after": after, "limit": size}
        return Request(operation, asked, lambda answer, applied: (answer[items], applied, answer.get("delay")))

    def following(pages: List[_Listed]) -> Optional[Request[_Listed]]:
        last, done = pages[-1][0], len(pages) * MAX_PAGE
        return page(last[-1][key], done) if len(last) == MAX_PAGE and done != limit else None

    pages = yield from at_one_index(page("", 0), following, lambda listed: (listed[1],), whole=limit is None)
    return [item for found, _, _ in pages for item in found], pages[-1][1], next((stale for _, _, stale in pages if stale), None)
