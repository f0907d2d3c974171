"""The questions that conditions and expressions are part of (docs/reference/queries.md); request.py has the others."""

from __future__ import annotations

import re
from functools import partial
from typing import Any, Dict, Iterable, Optional, Tuple, Union

from . import _answers as answers
from ._asked import Columns, Expressions, Names, columns_of, expressions, selected, selection, sort_key
from ._calls import Request
from ._market import on_stored_day
from ._pages import joined_by_date, paged
from ._params import Params, encoded
from .table import Table, joined
from .times import DAY, MAX_TIME, Time, as_of, moments


@on_stored_day
def screen(
    where: str = "",
    *,
    columns: Columns = (),
    sort: Expressions = (),
    topic: str = "",
    subjects: Optional[Names] = None,
    tag: str = "",
    keyword: str = "",
    exact: bool = False,
    universe_now: bool = False,
    at: Optional[Time] = None,
    known_at: Optional[Time] = None,
    top_per: Optional[Tuple[str, int]] = None,
    offset: int = 0,
    limit: Optional[int] = 0,
    table: Union[str, int] = "",
    among: str = "",
    fresh: str = "",
    report_types: Optional[Names] = None,
    params: Params = None,
) -> Request[Table]:
    """Asks which subjects satisfy a condition, ranked, with computed columns (docs/reference/queries.md).

    ``columns`` are names and expressions: ``"revenue, margin = net_profit / revenue"``, or as a list, or as a dict from
    name to expression. Behind an expression of ``sort`` may stand asc or desc. ``top_per=('tag("industry")', 3)`` keeps
    the first three subjects of each industry.

    The universe is chosen as in a snapshot; without topic and subjects it is everybody. The screen shows what was known on the date
    ``at`` (docs/reference/as-of.md), unless ``known_at`` is another day, is relative to ``at``, or is ``"latest"`` for all declarations.
    Names, topics and tags are those of that date, with ``universe_now`` those of today.
    By default the result has all named subjects, or else 10 rows; ``limit=None`` is all rows.

    ``report_types`` chooses reports as in a snapshot. Overdue and delisted subjects are left out, unless ``subjects`` names them
    or ``fresh`` is ``"none"``. A span such as ``fresh="5d"`` replaces the table's limit of age.
    ``among`` is a condition that then narrows the universe, before ranks and percentiles see it.
    ``params`` has the values for ``$name`` in the expressions. They are never parsed, so use them for the input of users.
    """
    fields = _universe(where, topic, subjects, tag, keyword, exact, universe_now, at, known_at, table)
    _options(fields, among, fresh, report_types, params)
    fields.update(columns=columns_of(columns), sort=[sort_key(key) for key in expressions(sort)])
    if top_per is not None:
        fields["top_per"] = {"by": top_per[0], "limit": top_per[1]}

    def page(skip: int, size: int) -> Request[Table]:
        return Request("SCREEN", _page(fields, skip, size), answers.screen(top_per is not None, skip))

    return paged(page, offset, limit, named=fields["subjects"])


def screen_at_dates(
    where: str,
    dates: Union[str, Iterable[Time]],
    known_at: Optional[Time] = None,
    *,
    columns: Columns = (),
    sort: Expressions = (),
    topic: str = "",
    subjects: Optional[Names] = None,
    tag: str = "",
    keyword: str = "",
    exact: bool = False,
    universe_now: bool = False,
    top_per: Optional[Tuple[str, int]] = None,
    offset: int = 0,
    limit: Optional[int] = 0,
    table: Union[str, int] = "",
    among: str = "",
    fresh: str = "",
    report_types: Optional[Names] = None,
    every: str = "",
    params: Params = None,
) -> Request[Table]:
    """Asks a screen at up to 5,000 dates, in one request. The rows of all dates are one table, with the date in ``at``;
    ``dates`` of the table has a row for each date with its total, also where nobody satisfies the condition.

    The dates are a list, or a text: ``"2015-01..2024-12"`` is all month ends of ten years, or with ``every`` the end of
    each "day", "week" (Sunday) or "month" of the range. Each date sees what had been declared by then.
    With ``known_at="at+30d"`` it sees 30 days more, with ``"at-1d"`` a day less, with a day the same for all dates, and with
    ``"latest"`` everything, which looks ahead. offset and limit count at each date. The other arguments are those of a screen.
    """
    known, lag, day = _knowledge(known_at)
    fields = _universe(where, topic, subjects, tag, keyword, exact, universe_now, None, day, table)
    _options(fields, among, fresh, report_types, params)
    fields.update(columns=columns_of(columns), sort=[sort_key(key) for key in expressions(sort)])
    if top_per is not None:
        fields["top_per"] = {"by": top_per[0], "limit": top_per[1]}
    seconds = moments(dates, every)
    if not seconds:
        raise ValueError("dates is empty: at least one is required")

    def page(skip: int, size: int) -> Request[Table]:
        asked = {"screen": _page(fields, skip, size), "dates": seconds, "known": known, "lag": lag}
        return Request("BACKTEST", asked, answers.screen_at_dates(seconds, top_per is not None, skip), replies=len(seconds))

    return paged(page, offset, limit, joined_by_date, fields["subjects"])


def _knowledge(known_at: Optional[Time]) -> Tuple[int, int, Optional[Time]]:
    """Returns what a back-test knows at each date, as the protocol says it, and the day where it is one."""
    if known_at is None:
        return 2, 0, None
    if known_at == "latest":
        return 3, 0, None
    lag = re.fullmatch(r"at(?:([+-]\d+)d)?", known_at) if isinstance(known_at, str) else None
    return (2, int(lag[1] or 0), None) if lag else (1, 0, known_at)


@on_stored_day
def groups(
    by: str,
    where: str = "",
    *,
    columns: Columns = "subjects = count()",
    sort: Expressions = (),
    topic: str = "",
    subjects: Optional[Names] = None,
    tag: str = "",
    keyword: str = "",
    exact: bool = False,
    universe_now: bool = False,
    at: Optional[Time] = None,
    known_at: Optional[Time] = None,
    offset: int = 0,
    limit: Optional[int] = 10,
    table: Union[str, int] = "",
    among: str = "",
    fresh: str = "",
    report_types: Optional[Names] = None,
    dates: Union[str, Iterable[Time], None] = None,
    every: str = "",
    params: Params = None,
) -> Request[Table]:
    """Asks for figures of groups of the subjects that satisfy a condition: a row for each group.

    ``by`` is an expression, such as ``tag("industry")``, category or ``ntile(pe, 5)``. Columns and sort keys are functions
    of the group, such as ``"typical = median(pe), n = count()"``. With ``dates`` in the place of ``at``, the result has
    the groups of each date, as that of ``screen_at_dates`` does. The other arguments are those of a screen.
    """
    dated: Dict[str, Any] = {}
    if dates is not None:
        if at is not None:
            raise ValueError("dates cannot be combined with at")
        known, lag, known_at = _knowledge(known_at)
        dated = {"dates": moments(dates, every), "known": known, "lag": lag}
        if not dated["dates"]:
            raise ValueError("dates is empty: at least one is required")
    elif every:
        raise ValueError("every requires a range in dates")
    fields = _universe(where, topic, subjects, tag, keyword, exact, universe_now, at, known_at, table)
    _options(fields, among, fresh, report_types, params)
    fields.update(columns=columns_of(columns), sort=[sort_key(key) for key in expressions(sort)])

    def page(skip: int, size: int) -> Request[Table]:
        asked = {"screen": _page(fields, skip, size), "by": by, **dated}
        return Request("GROUPS", asked, partial(answers.groups, offset=skip))

    return paged(page, offset, limit, joined_by_date if dated else joined)


@on_stored_day
def explain(
    subject: str,
    where: str = "",
    *,
    columns: Columns = (),
    sort: Expressions = (),
    topic: str = "",
    subjects: Optional[Names] = None,
    tag: str = "",
    keyword: str = "",
    exact: bool = False,
    universe_now: bool = False,
    at: Optional[Time] = None,
    known_at: Optional[Time] = None,
    table: Union[str, int] = "",
    among: str = "",
    fresh: str = "",
    report_types: Optional[Names] = None,
    params: Params = None,
) -> Request[Table]:
    """Asks why a subject satisfies the condition of a screen, or not: a row for each part of its expressions, with
    its value and the report that it came from. ``failed`` marks the reasons why not. If the subject is not in the universe,
    ``excluded_by`` of the table is "fresh" (it is too old, or delisted) or "among", and the rows explain that condition."""
    fields = _universe(where, topic, subjects, tag, keyword, exact, universe_now, at, known_at, table)
    _options(fields, among, fresh, report_types, params)
    fields.update(columns=columns_of(columns), sort=[sort_key(key) for key in expressions(sort)])
    return Request("EXPLAIN", {"screen": fields, "subject": subject}, answers.explanation)


def _page(fields: Dict[str, Any], offset: int, limit: int) -> Dict[str, Any]:
    """Returns the Screen of one page."""
    return {**fields, "offset": offset, "limit": limit, "notices": 1}


def _options(fields: Dict[str, Any], among: str, fresh: str, report_types: Optional[Names], params: Params) -> None:
    """Adds the options to the fields of a screen."""
    for name, value in (("among", among), ("fresh", fresh)):
        if not isinstance(value, str):
            raise TypeError(f"{name} is {value!r}: want a string")
    fields.update(among=among, fresh=fresh, report_types=selected(report_types), params=encoded(params))


def _known_at(at: Optional[Time], known_at: Optional[Time]) -> Optional[int]:
    """Returns known_at of a single screen: what a back-test would know at its date."""
    if known_at is None:
        return None
    known, lag, day = _knowledge(known_at)
    if known == 1:
        return as_of(day)
    seconds = as_of(at)
    if known == 3:
        return None if seconds is None else MAX_TIME  # None would mean "at"
    if seconds is None:
        raise ValueError(f"known_at is {known_at!r}, which requires a date in at")
    return seconds + lag * DAY


def _universe(
    where: str,
    topic: str,
    subjects: Optional[Names],
    tag: str,
    keyword: str,
    exact: bool,
    universe_now: bool,
    at: Optional[Time],
    known_at: Optional[Time],
    table: Union[str, int],
) -> Dict[str, Any]:
    """Returns the fields that say of whom, and of which moment, a condition is asked."""
    fields: Dict[str, Any] = {"table": str(table), "where": where, "at": as_of(at), "known_at": _known_at(at, known_at)}
    fields["universe_at"] = int(universe_now)
    if tag:
        fields["selection"] = selection(topic, tag, keyword, exact)
    else:
        fields["topic"] = topic
    fields["subjects"] = selected(subjects)
    return fields
