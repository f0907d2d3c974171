"""Back-tests with returns (docs/reference/queries.md#backtests). The node computes them."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, Dict, Iterable, List, Optional, Sequence, Tuple, Union

from ._answers import _listing, _screened_columns
from ._asked import Columns, Expressions, Names, columns_of, expressions, sort_key
from ._calls import Request
from ._notices import Notice, Staleness, notices_of
from ._params import Params
from ._screens import _knowledge, _options, _page, _universe
from .table import Table
from .times import DAY, Time, as_day, lower, moments, upper

TRADING_DAY = "trading-day"


@dataclass(frozen=True)
class Performance:
    """What a screen would have earned. Each table converts to a frame: ``result.periods.to_pandas()``."""

    #: A row for the portfolio, the benchmark and each quantile: total and annualised return, volatility, drawdown and more.
    summary: Table
    #: A row for each date but the last: the return until the next date, turnover, equity, the rank IC and the quantiles.
    periods: Table
    #: A row for each subject of each period, with its prices. ``note`` marks those that lacked one.
    holdings: Table
    #: Remarks on the result (docs/reference/notices.md). Each is also issued as a NoticeWarning.
    notices: Sequence[Notice] = ()
    #: The daily equity and its drawdown.
    days: Table = field(default_factory=lambda: _figures([], 0))
    #: Why and since when the data may be out of date; None while it is current.
    stale: Staleness | None = None

    def __repr__(self) -> str:
        return repr(self.summary)


def backtest(
    where: str,
    dates: Union[str, Iterable[Time]],
    known_at: Optional[Time] = None,
    *,
    price: str,
    benchmark: str = "",
    quantiles: Optional[int] = None,
    cost: float = 0.0,
    delay: int = 1,
    all_holdings: bool = True,
    zero_is_loss: bool = False,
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
    weight: str = "",
) -> Request[Performance]:
    """Computes what a screen would have earned, if the result of each date had been held until the next.

    ``price`` is an indicator such as ``"px.adj_close"``, and ``benchmark`` a subject that has it. Trades happen on the
    ``delay``-th trading day after each date, or with 0 on the last one up to it, and each costs the fraction ``cost`` of its value.
    The splits of its table adjust the price. Dividends count only if the price includes them.
    With ``zero_is_loss``, a holding whose prices end with 0 is a total loss; otherwise it is sold at its last positive price.
    Weights are equal, or proportional to the expression ``weight``. ``every="trading-day"`` rebalances on each one of a range.
    ``quantiles`` (default 5) divides all matches by the first sort key. With ``all_holdings=False``, the result lists
    only the holdings that lacked a price. By default it holds the first 10 subjects, or without ``sort`` all matches,
    as ``limit=None`` does. The other arguments are those of ``screen_at_dates``.
    """
    known, lag, day = _knowledge(known_at)
    fields = _universe(where, topic, subjects, tag, keyword, exact, universe_now, None, day, table)
    _options(fields, among, fresh, report_types, params)
    fields.update(columns=columns_of(columns), sort=[sort_key(key) for key in expressions(sort)])
    if top_per is not None:
        fields["top_per"] = {"by": top_per[0], "limit": top_per[1]}
    if cost != cost:
        raise ValueError("cost is NaN: want a fraction such as 0.001")
    screen = _page(fields, offset, -1 if limit is None else limit)
    seconds = trading_range(dates) if every == TRADING_DAY else moments(dates, every)
    asked = {
        "backtest": {"screen": screen, "dates": seconds, "known": known, "lag": lag},
        "price": price,
        "benchmark": benchmark,
        "quantiles": quantiles,
        "cost": cost,
        "delay": delay,
        "all_holdings": int(all_holdings),
    }
    return returns_request(asked, zero_is_loss, weight, every)


def trading_range(dates: Union[str, Iterable[Time], None]) -> List[int]:
    """Returns the ends of the first and the last day of one range FIRST..LAST."""
    if isinstance(dates, str) and ".." in dates and "," not in dates:
        first, _, last = dates.partition("..")
        start, end = lower(as_day(first)), upper(as_day(last))
        if start is not None and end is not None:
            return [start - start % DAY + DAY - 1, end - (end + 1) % DAY]
    raise ValueError(f'every="{TRADING_DAY}" requires one range of dates, such as "2016-01..2016-12"')


def returns_request(fields: Dict[str, Any], zero_is_loss: bool, weight: str, every: str) -> Request[Performance]:
    """Returns the request RETURNS."""
    options = {"zero_is_loss": int(zero_is_loss), "weight": weight, "trading_days": int(every == TRADING_DAY)}
    return Request("RETURNS", {**fields, **options}, performance)


def performance(answer: Dict[str, Any], applied: int) -> Performance:
    """Reads a Performance."""
    summary, periods, holdings, days = (_figures(answer[name], applied) for name in ("summary", "periods", "holdings", "days"))
    return Performance(summary, periods, holdings, notices_of(answer), days)


def _figures(columns: List[Dict[str, Any]], applied: int) -> Table:
    rows = max(len(columns[0]["numbers"]), len(columns[0]["texts"])) if columns else 0
    return _listing(_screened_columns([{**column, "sets": []} for column in columns], rows), rows, applied)
