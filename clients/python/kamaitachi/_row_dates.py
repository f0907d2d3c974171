"""Gives the rows of a put the dates that their table stores."""

from __future__ import annotations

import functools
import math
from typing import Any, Dict, Generator, List, Optional, Set, Tuple

from ._calls import Request
from ._market import Identity, Market, market_of, stored_near
from ._notices import warn_caller
from .errors import ForbiddenError
from .times import DAY, Reading, day_of, moment_of, reader

#: The subject, report date, report type and declare date of a row, as it has them.
Head = Tuple[str, Reading, str, Optional[Reading]]
#: The number of a row, and a report that it writes.
Placed = Tuple[int, Identity]


class RowDates:
    """Collects the identities of rows, and converts them."""

    def __init__(self) -> None:
        self._read = reader()
        self._heads: List[Head] = []

    def add(self, subject: str, report_date: Any, kind: str, declare_date: Any) -> None:
        """Adds the next row."""
        reported = self._read(report_date)
        if reported is None:
            raise ValueError("report_date is missing")
        self._heads.append((subject, reported, kind, self._read(declare_date)))

    def place(self, table: str) -> Generator[Request[Any], Any, List[Placed]]:
        """Returns the reports that the rows write, in order. It asks about the table only if the node cannot convert them alone."""
        times = [time for time in dict.fromkeys(time for head in self._heads for time in (head[1], head[3])) if time]
        naive = next((time for time in times if time.timed and time.offset is None), None)
        misread = any(time.offset and (time.date % DAY == 0 or time.day != time.date // DAY * DAY) for time in times)
        may_merge = any(time.timed for time in times) and len({head[0] for head in self._heads}) < len(self._heads)
        market: Market = (yield market_of(table)) if naive or misread or may_merge else Market()
        if naive and not market.zone:
            example = moment_of(naive.date).replace(tzinfo=None)
            _warn(f"times without a zone, such as {example}, are stored as UTC; give them one, as with tz_localize")
        if market.zone:
            placed = self._latest(market)
        else:
            placed = [(row, (head[0], head[1].date, head[2], head[3].date if head[3] else None)) for row, head in enumerate(self._heads)]
        if (misread or naive) and not market.daily:
            self._warn_of_other_days(market)
        if market.exists and any(time.midnight != time.date for time in times):
            return (yield from self._adopt_instants(table, market, placed))
        return placed

    def _latest(self, market: Market) -> List[Placed]:
        """Converts the rows, and keeps those with the latest time of each report. A day precedes all its times."""

        @functools.cache
        def convert(reported: Reading, declared: Optional[Reading]) -> Tuple[int, Optional[int], List[float]]:
            order = [market.instant(time) if time and time.timed else -math.inf for time in (reported, declared)]
            return market.report_date(reported), market.declare_date(declared) if declared else None, order

        rows: List[Tuple[Identity, List[float]]] = []
        latest: Dict[Identity, List[float]] = {}
        for subject, reported, kind, declared in self._heads:
            date, known, order = convert(reported, declared)
            identity = (subject, date, kind or market.default_type, known)
            rows.append((identity, order))
            latest[identity] = max(order, latest.get(identity, order))
        merged = [row for row, (identity, order) in enumerate(rows) if order < latest[identity]]
        if merged:
            _warn(f"rows of one day in the market zone are merged, and the latest time wins over row {merged[0]} ({len(merged)} in all)")
        return [(row, identity) for row, (identity, order) in enumerate(rows) if order == latest[identity]]

    def _warn_of_other_days(self, market: Market) -> None:
        """A declare time that counts on a later day needs no warning: it is never seen too early, and a zone would not move it."""
        for row, (_, reported, _, declared) in enumerate(self._heads):
            early = declared if declared and declared.date < declared.day and not market.zone else None
            time = reported if reported.day != market.instant(reported) // DAY * DAY else early
            if time:
                remedy = 'a market_zone and the cadence "day"' if time is reported else "a market_zone"
                stored = day_of(market.instant(time))
                _warn(f"row {row}: a time on {day_of(time.day)} counts as {stored}, its day in UTC; use a table with {remedy}")
                return

    def _adopt_instants(self, table: str, market: Market, placed: List[Placed]) -> Generator[Request[Any], Any, List[Placed]]:
        """Makes a row update the report at the instant of its local midnight, where HTTP or an earlier release may have stored it.
        A copy on the calendar day is updated too, unless the subject has other times of day."""
        forms: Dict[int, Set[Identity]] = {}
        for row, (subject, date, kind, known) in placed:
            _, reported, _, declared = self._heads[row]
            dates = {date} if reported.timed or market.daily else {date, reported.midnight}
            declares = {known, declared.midnight} if declared and not declared.timed else {known}
            if len(dates) * len(declares) > 1:
                forms[row] = {(subject, d, kind or market.default_type, k) for d in dates for k in declares}
        wanted = {identity for some in forms.values() for identity in some}
        if not wanted:
            return placed
        try:
            stored = yield from stored_near(table, sorted({identity[0] for identity in wanted}), [identity[1] for identity in wanted])
        except ForbiddenError:  # a user may be allowed to write only
            return placed
        timed: Dict[Tuple[str, int], Set[int]] = {}
        for subject, date, _, _ in stored:
            if date % DAY:
                timed.setdefault((subject, date // DAY), set()).add(date)
        adopted: List[Placed] = []
        for row, identity in placed:
            found, instant = forms.get(row, set()) & stored, self._heads[row][1].midnight
            if len(found) > 1 and len(timed.get((identity[0], instant // DAY), ())) > 1:
                found = {form for form in found if form[1] == instant}
            adopted += [(row, form) for form in sorted(found) or [identity]]
        return adopted


def _warn(text: str) -> None:
    warn_caller(UserWarning(text))
