"""Gives the rows of a put the dates that their table stores."""

from __future__ import annotations

import math
from itertools import compress, islice
from typing import Any, Dict, Generator, List, Optional, Sequence, Set, Tuple

from ._calls import Request
from ._distinct import Distinct
from ._market import Identity, Market, market_of, stored_near
from ._scalars import calendar_value
from .errors import ForbiddenError
from .times import DAY, Reading, moment_of, reader

#: The number of a row, and a report that it writes; None = the report of its converted dates.
Placed = Tuple[int, Optional[Identity]]

# The sample from which an import infers a cadence, and the longest step of a daily table.
_SAMPLED_SUBJECTS, _SAMPLED_ROWS, _MAX_DAILY_STEP = 8, 4_096, 7 * DAY


class RowDates:
    """Converts the identities of rows."""

    #: The columns of an Identity, after convert.
    identities: Sequence[Distinct[Any]]

    def __init__(self, subjects: Distinct[str], reported: Distinct[Any], kinds: Distinct[str], declared: Distinct[Any]) -> None:
        read = reader()

        def required(value: Any) -> Reading:
            time = read(calendar_value(value))
            if time is None:
                raise ValueError("report_date is missing")
            return time

        self._subjects, self._kinds, self._market = subjects, kinds, Market()
        self._reported, self._declared = reported.map(required), declared.map(lambda value: read(calendar_value(value)))
        self._times = [time for time in dict.fromkeys((*self._reported.values.values(), *self._declared.values.values())) if time]

    def are_daily(self) -> bool:
        """Reports whether the median step between the report days of the first subjects is at most a week."""
        keys = self._subjects.keys
        days: Dict[Any, Set[int]] = {key: set() for key in islice(self._subjects.values, _SAMPLED_SUBJECTS)}
        for row in islice(compress(range(len(keys)), map(days.__contains__, keys)), _SAMPLED_ROWS):
            days[keys[row]].add(self._reported[row].day)
        steps = sorted(later - day for some in map(sorted, days.values()) for day, later in zip(some, some[1:]))
        return len(steps) > 1 and steps[len(steps) // 2] <= _MAX_DAILY_STEP  # one step may be a corrected end of a quarter

    def convert(self, table: str) -> Generator[Request[Any], Any, None]:
        """Sets identities. It asks about the table only if the node cannot convert the dates alone."""
        times = self._times
        naive = next((time for time in times if time.timed and time.offset is None), None)
        misread = any(time.offset and (time.date % DAY == 0 or time.day != time.date // DAY * DAY) for time in times)
        may_merge = any(time.timed for time in times) and len(set(self._subjects.values.values())) < len(self._subjects)
        if naive or misread or may_merge:
            self._market = yield market_of(table)
        market = self._market
        if naive and not market.zone:
            example = moment_of(naive.date).replace(tzinfo=None)
            raise ValueError(
                f"the time {example} has no zone, so its day is ambiguous: give the times one, as with tz_localize, "
                "or use a table with a market_zone"
            )
        kinds = self._kinds.map(lambda kind: kind or market.default_type)
        declared = self._declared.map(lambda time: market.written_declare_date(time) if time else None)
        self.identities = (self._subjects, self._reported.map(market.report_date), kinds, declared)

    def place(self, table: str, repeats: bool, rows: Sequence[int]) -> Generator[Request[Any], Any, Optional[List[Placed]]]:
        """Returns the reports that the rows write, in order; None = each row writes a report of its own, at its converted dates.
        repeats says that some rows have equal identities. Only the given rows are written."""
        if repeats and self._market.zone:
            rows = self._latest(rows)
        stored = yield from self._stored_at_instants(table)
        if stored:
            return self._adopt_instants(rows, stored)
        return [(row, None) for row in rows] if repeats else None

    def _latest(self, among: Sequence[int]) -> Sequence[int]:
        """Returns the rows with the latest time of each report. A day precedes all its times, and of equal quotes the last one wins."""

        def order(time: Optional[Reading]) -> float:
            return self._market.instant(time) if time and time.timed else -math.inf

        timed = list(zip(zip(*self.identities), zip(self._reported.map(order), self._declared.map(order))))
        rows = [timed[row] for row in among]
        latest: Dict[Identity, Tuple[float, float]] = {}
        for identity, times in rows:
            latest[identity] = max(times, latest.get(identity, times))
        kept = [(row, identity) for row, (identity, times) in zip(among, rows) if times == latest[identity]]
        last = {identity: row for row, identity in kept}
        return [row for row, identity in kept if row == last[identity] or not (self._market.daily and self._reported[row].timed)]

    def _stored_at_instants(self, table: str) -> Generator[Request[Any], Any, Set[Identity]]:
        """Returns the stored reports near the rows, if any of them is at the instant of a local midnight that a row has.
        HTTP or an earlier release may have stored it there."""
        times = self._declared.values.values() if self._market.daily else self._times
        instants = {time.midnight for time in times if time and time.midnight != time.date}
        if not instants or not self._market.exists:
            return set()
        dates = [*self.identities[1].values.values(), *(time.midnight for time in self._reported.values.values())]
        try:
            stored = yield from stored_near(table, sorted(set(self._subjects.values.values())), dates)
        except ForbiddenError:  # a user may be allowed to write only
            return set()
        return stored if any(date in instants or known in instants for _, date, _, known in stored) else set()

    def _adopt_instants(self, rows: Sequence[int], stored: Set[Identity]) -> List[Placed]:
        """Makes a row update the report at the instant of its local midnight. A copy on the calendar day is updated too, unless
        the subject has other times of day."""
        timed: Dict[Tuple[str, int], Set[int]] = {}
        for subject, date, _, _ in stored:
            if date % DAY:
                timed.setdefault((subject, date // DAY), set()).add(date)
        adopted: List[Placed] = []
        for row in rows:
            subject, date, kind, known = (column[row] for column in self.identities)
            reported, declared = self._reported[row], self._declared[row]
            dates = {date} if reported.timed or self._market.daily else {date, reported.midnight}
            declares = {known, declared.midnight} if declared and not declared.timed else {known}
            found = {(subject, d, kind, k) for d in dates for k in declares} & stored
            if len(found) > 1 and len(timed.get((subject, reported.midnight // DAY), ())) > 1:
                found = {form for form in found if form[1] == reported.midnight}
            adopted += [(row, form) for form in sorted(found)] if found else [(row, None)]
        return adopted
