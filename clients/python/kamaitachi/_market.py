"""The market zone of a table, and how it converts dates and the bounds of ranges (docs/internals/spec/semantics.md, rule 38)."""

from __future__ import annotations

import datetime as dt
import functools
import zoneinfo
from dataclasses import replace
from typing import Any, Callable, Dict, Generator, Iterable, Iterator, List, NamedTuple, Optional, Sequence, Set, Tuple, TypeVar, cast

from ._answers import CADENCES, result
from ._asked import SUPERSEDED, view
from ._calls import Request
from .errors import BadRequestError, TooLargeError, UnsupportedError
from .times import DAY, MAX_TIME, MIN_TIME, Reading, day_of, moment_of, reading

F = TypeVar("F", bound=Callable[..., Any])

#: The subject, report date, report type and declare date of a report.
Identity = Tuple[str, int, str, Optional[int]]


class Market(NamedTuple):
    """How a table stores dates. The default is a table that does not exist."""

    zone: Optional[dt.tzinfo] = None
    #: The table has a zone, and is daily or has local midnights, so all its report dates are days.
    daily: bool = False
    default_type: str = ""
    exists: bool = False

    def _offset(self, instant: int) -> int:
        moment = moment_of(min(max(instant, MIN_TIME + DAY), MAX_TIME - DAY))
        offset = moment.astimezone(self.zone).utcoffset() if self.zone else None
        return int(offset.total_seconds()) if offset else 0

    def instant(self, time: Reading) -> int:
        """Returns the UTC seconds of a time. One without a zone is local, and around a change of the clocks is read as by an import."""
        if time.offset is not None or not time.timed:
            return time.date
        return time.date - self._offset(time.date - self._offset(time.date))

    def day(self, time: Reading) -> int:
        """Returns the start of the calendar day of a time."""
        instant = self.instant(time)
        return (instant + self._offset(instant)) // DAY * DAY if time.timed else instant

    def report_date(self, time: Reading) -> int:
        """Returns the stored form of a report date. Unless the zone decides, a time moves to the nearest second of its own day."""
        if self.daily:
            return self.day(time)
        return min(max(self.instant(time), time.day), time.day + DAY - 1)

    def declare_date(self, time: Reading) -> int:
        """Returns the stored form of a declare date, which never moves back."""
        return max(self.instant(time), self.day(time))

    def written_declare_date(self, time: Reading) -> int:
        """Returns declare_date for a write. Without a zone, a time is not known before the day of its own offset."""
        return self.declare_date(time) if self.zone else max(time.date, time.day)


def market_of(table: str) -> Request[Market]:
    """Asks for the market of a table."""

    def read(catalog: Dict[str, Any], _: int) -> Market:
        found = next((t for t in catalog["tables"] if (table or "1") in (t["name"], str(t["number"]))), None)
        if found is None:
            return Market()
        name = found["market_zone"]
        try:
            zone = zoneinfo.ZoneInfo(name) if name else None
        except zoneinfo.ZoneInfoNotFoundError:
            raise UnsupportedError(f"this machine does not know the market zone {name!r}: pip install --upgrade tzdata") from None
        stores_days = found["cadence"] == CADENCES.index("day") or bool(found["local_midnights"])
        return Market(zone, bool(name) and stores_days, found["default_report_type"], True)

    return Request("TABLES", None, read)


_SUBJECTS, _SUBJECT_DAYS = 1_000, 1 << 17  # of one query


def stored_near(table: str, subjects: Sequence[str], dates: Sequence[int]) -> Generator[Request[Any], Any, Set[Identity]]:
    """Returns the stored reports of some subjects, from a day before the first date to a day after the last."""

    def read(answer: Dict[str, Any], applied: int) -> List[Identity]:
        if not answer["rows"]:
            return []
        columns = result(["report_date"])(answer, applied)._columns
        return list(zip(*(columns[name].stored for name in ("subject", "report_date", "report_type", "declare_date"))))

    span = {"from": max(min(dates) - DAY, MIN_TIME), "to": min(max(dates) + DAY, MAX_TIME)}
    fields = {"view": view(["report_date"], table, None, None, SUPERSEDED), "range": span}
    step = max(1, min(_SUBJECTS, _SUBJECT_DAYS * DAY // (span["to"] - span["from"])))
    found: Set[Identity] = set()
    while subjects:
        try:
            found.update((yield Request("PERIOD", {**fields, "subjects": subjects[:step]}, read)))
            subjects = subjects[step:]
        except (BadRequestError, TooLargeError):  # the result may have too many rows
            step = min(step, len(subjects)) // 2
            if not step:
                raise
    return found


def _local_bounds(arguments: Dict[str, Any]) -> Dict[str, Reading]:
    """Returns the bounds whose meaning depends on the table."""
    found = {name: reading(arguments.get(name)) for name in ("start", "end", "declared_start", "declared_end")}
    for start, end in (("start", "end"), ("declared_start", "declared_end")):
        last = found[end]
        if last and last.offset == 0 and last.date % DAY == DAY - 1 and last != found[start]:  # what times.upper makes of a day
            found[end] = None
    return {name: time for name, time in found.items() if time and (time.timed or time.offset)}


def _convert(market: Market, bounds: Dict[str, Reading]) -> Dict[str, Any]:
    """Returns the bounds that a market changes."""
    changed: Dict[str, Any] = {}
    for name, time in bounds.items():
        if name.startswith("declared"):
            if market.zone and time.timed:
                changed[name] = moment_of(market.declare_date(time))
        elif market.daily:
            changed[name] = day_of(market.day(time))
        elif market.zone and time.offset is None:
            changed[name] = moment_of(market.instant(time))
    return changed


def _stored_at(screen: Dict[str, Any], seconds: int) -> Request[bool]:
    """Asks whether a subject of a screen has a report that is dated exactly at a time."""
    seconds = min(max(seconds, MIN_TIME), MAX_TIME)
    fields = {"table": screen.get("table", ""), "subjects": screen.get("subjects", []), "limit": 1}
    return Request("SEARCH", {**fields, "range": {"from": seconds, "to": seconds}}, lambda answer, _: bool(answer["total"]))


_MIDNIGHTS = 16  # The days at which a table is examined. They cover the longest closure of a market.


def eastern_midnights(times: Iterable[Optional[Reading]]) -> List[Reading]:
    """Returns the first few of the times that are midnights east of Greenwich."""
    return [time for time in times if time and time.midnight < time.date][:_MIDNIGHTS]


def stores_instants(market: Market, screen: Dict[str, Any], midnights: Sequence[Reading]) -> Generator[Request[Any], Any, bool]:
    """Returns whether a table stores midnights east of Greenwich as instants, so that the end of a day in UTC would see the report
    of the next local day. The first of the midnights that has a report decides."""
    for time in midnights if market.exists and not market.daily else ():
        if (yield _stored_at(screen, time.date)):
            return False
        if (yield _stored_at(screen, time.midnight)) or (yield _stored_at(screen, time.midnight + DAY)):
            return True
    return False


def _days_of_instants(market: Market, panel: Dict[str, Any], bounds: Dict[str, Reading]) -> Generator[Request[Any], Any, Dict[str, Any]]:
    """Returns the bounds of a panel that move to the day before, because midnights east of Greenwich are stored as instants."""
    earlier: Dict[str, Any] = {}
    for name, time in bounds.items():
        inverts = name == "end" and not earlier and panel.get("from") == time.date
        if not inverts and (yield from stores_instants(market, panel["screen"], eastern_midnights([time]))):
            earlier[name] = day_of(time.date - DAY)
    return earlier


def local_range(table: str, start: Any, end: Any) -> Generator[Request[Any], Any, Dict[str, Any]]:
    """Returns start and end as the table stores them."""
    given = {"start": start, "end": end}
    bounds = _local_bounds(given)
    return {**given, **_convert((yield market_of(table)), bounds)} if bounds else given


def after_market(table: str, steps: Callable[[Market], Generator[Request[Any], Any, Any]]) -> Request[Any]:
    """Returns a request that asks for the market of a table, and whose result is that of some further steps."""
    return Request("TABLES", None, market_of(table).read, complete=steps)


def in_market(build: F) -> F:
    """Makes a request ask for the market zone of its table first, if a bound of its range has a time of day or an offset.
    The result for a panel is its request, which needs a connection of its own."""

    @functools.wraps(build)
    def localized(*args: Any, **kwargs: Any) -> Any:
        bounds = _local_bounds(kwargs)
        if not bounds:
            return build(*args, **kwargs)
        args, kwargs = tuple(map(_repeatable, args)), {name: _repeatable(value) for name, value in kwargs.items()}
        build(*args, **kwargs)  # invalid arguments fail at once

        def steps(market: Market) -> Generator[Request[Any], Any, Any]:
            request = build(*args, **{**kwargs, **_convert(market, bounds)})
            if request.operation == "PANEL":
                if market.daily or not market.exists:
                    return request
                earlier = yield from _days_of_instants(market, request.fields or {}, bounds)
                return build(*args, **{**kwargs, **_convert(market, bounds), **earlier})
            return (yield from _whole(request))

        return after_market(str(kwargs.get("table", "")), steps)

    return cast(F, localized)


def on_stored_day(build: F) -> F:
    """Makes a screen examine its table first, if ``at`` is a midnight east of Greenwich. If the table stores such midnights as
    instants, the screen is at the first second of the calendar day instead of the last."""

    @functools.wraps(build)
    def localized(*args: Any, **kwargs: Any) -> Any:
        midnights = eastern_midnights([reading(kwargs.get("at"))])
        if not midnights:
            return build(*args, **kwargs)
        args, kwargs = tuple(map(_repeatable, args)), {name: _repeatable(value) for name, value in kwargs.items()}
        request = build(*args, **kwargs)
        fields = request.fields.get("screen", request.fields)

        def steps(market: Market) -> Generator[Request[Any], Any, Any]:
            if (yield from stores_instants(market, fields, midnights)):
                return (yield from _whole(build(*args, **{**kwargs, "at": moment_of(midnights[0].date)})))
            return (yield from _whole(request))

        return after_market(fields["table"], steps)

    return cast(F, localized)


def _whole(request: Request[Any]) -> Generator[Request[Any], Any, Any]:
    """Returns the result of a request with all its further steps."""
    first = yield request
    return first if request.complete is None else (yield from request.complete(first))


def _repeatable(value: Any) -> Any:
    return list(value) if isinstance(value, Iterator) else value


def with_local_periods(request: Request[Any], periods: Sequence[Any]) -> Request[Any]:
    """Returns a RECENT request that finds the reports which were written with these dates."""
    fields, times = request.fields or {}, [time for time in map(reading, periods) if time]
    if not any(time.timed or time.offset for time in times):
        return request
    table = fields["view"]["table"]

    def steps(market: Market) -> Generator[Request[Any], Any, Any]:
        dates = [market.report_date(time) for time in times]
        if not market.daily and any(time.midnight != time.date for time in times):
            stored = {identity[1] for identity in (yield from stored_near(table, fields["subjects"], dates))}
            forms = [stored & {time.midnight, date} or {date} for time, date in zip(times, dates)]
            dates = sorted(set().union(*forms))
        return (yield replace(request, fields={**fields, "periods": dates}))

    return after_market(table, steps)
