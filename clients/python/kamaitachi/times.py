"""Times as people, Python and pandas write them, and as the protocol has them: UTC seconds.

A time may be

- a text: 2023-12-31, 20231231, 2023/12/31, 2023-12, 2023Q4, 2023 or 2023-12-31T16:00:00Z;
- a datetime.date, which is that day;
- a pandas Period, also of a fiscal year, or a numpy datetime64 of days, weeks, months or years;
- a datetime, pandas Timestamp or finer datetime64, which is that moment, in UTC where it has no time
  zone. At midnight and without a time zone it is the day, since pandas writes days so;
- an int: UTC seconds.

As a lower bound (start) a day, month, quarter or year means its first second, as an upper bound (end,
at, known_at) its last, and as the date of a report its last day.

Midnight in a time zone is that calendar day as a report or declare date, which is stored as 00:00 UTC.
As a bound it includes both that stored date and the moment itself, so the value that wrote a report
also finds it. For an exact bound, convert the moment to UTC. In screens, panels, joins and backtests,
it is the whole calendar day.

A table with a market zone converts the dates of reports and the bounds of their ranges: see _market.py.
"""

from __future__ import annotations

import calendar
import datetime as dt
import itertools
import re
from typing import Any, Callable, Dict, Iterable, Iterator, List, NamedTuple, Optional, Union

from ._periods import days_of
from ._scalars import plain

#: What is accepted as a time; pandas and numpy have types of their own besides.
Time = Union[str, int, dt.date, dt.datetime, Any]

DAY = 86_400
MIN_TIME, MAX_TIME = -62_135_596_800, 253_402_300_799  # the years 1 to 9999
_EPOCH = dt.datetime(1970, 1, 1)
_FORMS = "2023-12-31, 20231231, 2023/12/31, 2023-12, 2023Q4, 2023, 2023-12-31T16:00:00Z, a date, a datetime or UTC seconds"


class Span(NamedTuple):
    """A day, month, quarter or year, or one second, in UTC seconds."""

    first: int
    last: int
    date: int


class Reading(NamedTuple):
    """A report or declare date as it was written. Its seconds alone cannot tell a day from 19:00 in New York."""

    #: UTC seconds, as a table without a market zone stores them.
    date: int
    #: Seconds by which its clock is ahead of UTC. None = it has no zone.
    offset: Optional[int]
    #: It is neither a day nor a midnight on its own clock.
    timed: bool

    @property
    def day(self) -> int:
        """The start of the calendar day on its own clock."""
        return (self.date + (self.offset or 0)) // DAY * DAY if self.timed else self.date

    @property
    def midnight(self) -> int:
        """The instant of a midnight with an offset; otherwise date."""
        return self.date if self.timed else self.date - (self.offset or 0)


def lower(time: Optional[Time]) -> Optional[int]:
    """Returns a time as a lower bound; None stays None."""
    return _edge(time, 0)


def upper(time: Optional[Time]) -> Optional[int]:
    """Returns a time as an upper bound; None stays None."""
    return _edge(time, 1)


def date(time: Optional[Time]) -> Optional[int]:
    """Returns a time as the date of a report; None stays None."""
    return _edge(time, 2)


def first_day(time: Optional[Time]) -> Optional[int]:
    """Returns a time as the day from which something applies, which is the first day of a period; None stays None."""
    time = plain(time)
    if time is None:
        return None
    span = _span(time)
    return span.first if span.last - span.first >= DAY - 1 else span.date


def dates(times: Iterable[Time]) -> List[int]:
    """Returns times as dates of reports, all of which must be there."""
    found = [date(time) for time in times]
    if None in found:
        raise ValueError("a time is missing")
    return [seconds for seconds in found if seconds is not None]


def reading(time: Optional[Time]) -> Optional[Reading]:
    """Returns a time as it was written; None stays None."""
    time = plain(time)
    if time is None:
        return None
    span = _span(time)
    if span.last - span.first >= DAY - 1:
        return Reading(span.date, None, False)
    if isinstance(time, str) and (found := _CLOCK.fullmatch(time.strip())):
        time = _clock(found)
    offset: Optional[int] = 0 if isinstance(time, (str, int)) else None
    if isinstance(time, dt.datetime) and (ahead := time.utcoffset()) is not None:
        offset = int(ahead.total_seconds())
        if time.time() == dt.time():
            return Reading(_days(time.year, time.month, time.day).date, offset, False)
    return Reading(span.date, offset, bool(offset or span.date % DAY))


def reader() -> Callable[[Any], Optional[Reading]]:
    """Returns a function like reading, which converts each distinct time once."""
    known: Dict[Any, Optional[Reading]] = {}

    def read(time: Any) -> Optional[Reading]:
        # Equal values can be different dates: one moment in two zones, or a numpy month and its first day.
        key = (type(time), time.utcoffset() if isinstance(time, dt.datetime) else getattr(time, "dtype", None), time)
        if key not in known:
            known[key] = reading(time)
        return known[key]

    return read


def as_day(time: Optional[Time], utc: bool = True) -> Optional[Time]:
    """Returns a midnight in a time zone as its calendar day, and any other time as it is. Without utc, 00:00:00Z stays a moment."""
    read = reading(time)
    return day_of(read.date) if read and not read.timed and (read.offset or (utc and read.offset == 0)) else time


def as_of(time: Optional[Time]) -> Optional[int]:
    """Returns a time as ``at`` or ``known_at`` of a screen; None stays None. A midnight in a time zone other than UTC is the end
    of its calendar day."""
    read = reading(time)
    return time_of_day(read.date) if read and read.timed else upper(as_day(time, utc=False))


def time_of_day(seconds: int) -> int:
    """Returns an instant so that a node takes it for a time of day. The opening in Tokyo is at 00:00:00Z, which would be a day
    and see that day's close, so it moves one second on."""
    return seconds if seconds % DAY else seconds + 1


def _edge(time: Optional[Time], edge: int) -> Optional[int]:
    time = plain(time)
    return None if time is None else _span(time)[edge]


def _span(time: Any) -> Span:
    if isinstance(time, str):
        return _text(time.strip())
    if isinstance(time, dt.datetime):
        return _moment(time)
    if isinstance(time, dt.date):
        return _days(time.year, time.month, time.day, time)
    if days := days_of(time):
        return _days(days[1].year, days[1].month, days[1].day, days[0])
    if hasattr(time, "dtype") and time.dtype.kind == "M":  # numpy
        moment = time.astype("datetime64[us]").item()
        if isinstance(moment, dt.datetime):
            return _moment(moment)
    if isinstance(time, int) and not isinstance(time, bool):
        return _seconds(time)
    raise TypeError(f"{time!r} is not a time: write {_FORMS}")


def _seconds(n: int) -> Span:
    """Takes nine to eleven digits, or a midnight, for UTC seconds. Everything else may be meant otherwise: a
    year, a day, the day number of a spreadsheet, milliseconds."""
    midnight = n % DAY == 0 and (abs(n) < 10**11 or n % (1000 * DAY) != 0)
    if not (10**8 <= abs(n) < 10**11 or midnight) or 19000101 <= n <= 20991231:
        raise ValueError(f"{n} is not accepted as UTC seconds: write {_FORMS}")
    return Span(n, n, n)


def _days(year: int, month: int, day: int, first: Optional[dt.date] = None) -> Span:
    last = (dt.date(year, month, day) - _EPOCH.date()).days * DAY
    begin = last if first is None else (first - _EPOCH.date()).days * DAY
    return Span(begin, last + DAY - 1, last)


def _months(year: int, first: int, last: int) -> Span:
    return _days(year, last, calendar.monthrange(year, last)[1], dt.date(year, first, 1))


def _moment(time: dt.datetime) -> Span:
    offset = time.utcoffset()
    if time.time() == dt.time():
        day = _days(time.year, time.month, time.day)
        if offset is None:
            return day
        moment = day.date - int(offset.total_seconds())
        return Span(min(moment, day.date), max(moment, day.date), day.date)
    if offset is not None:
        time = time.astimezone(dt.timezone.utc).replace(tzinfo=None)
    since = time - _EPOCH
    seconds = since.days * DAY + since.seconds
    return Span(seconds + (since.microseconds > 0), seconds, seconds)


_DAY = re.compile(r"(\d{4})([-/]?)(\d\d)\2(\d\d)", re.ASCII)
_MONTH = re.compile(r"(\d{4})-(\d\d)", re.ASCII)
_QUARTER = re.compile(r"(\d{4})[Qq]([1-4])", re.ASCII)
_CLOCK = re.compile(r"(\d{4}-\d\d-\d\d)[Tt ](\d\d:\d\d)(?::(\d\d)(\.\d+)?)?(?:[Zz]|([+-]\d\d)(?::?(\d\d))?)", re.ASCII)


def _clock(found: re.Match[str]) -> dt.datetime:
    day, clock, seconds, fraction, hours, minutes = found.groups()
    fraction = (fraction or ".0")[:7].ljust(7, "0")
    return dt.datetime.fromisoformat(f"{day}T{clock}:{seconds or '00'}{fraction}{hours or '+00'}:{minutes or '00'}")


def _text(text: str) -> Span:
    try:
        if (found := _DAY.fullmatch(text)) and (found[2] or "1900" <= found[1] <= "2099"):
            return _days(int(found[1]), int(found[3]), int(found[4]))
        if found := _MONTH.fullmatch(text):
            return _months(int(found[1]), int(found[2]), int(found[2]))
        if found := _QUARTER.fullmatch(text):
            return _months(int(found[1]), 3 * int(found[2]) - 2, 3 * int(found[2]))
        if re.fullmatch(r"[1-9]\d{3}", text, re.ASCII):
            return _months(int(text), 1, 12)
        if re.fullmatch(r"-?\d+", text, re.ASCII):
            return _seconds(int(text))
        if found := _CLOCK.fullmatch(text):
            return _moment(_clock(found))
    except (ValueError, OverflowError) as error:
        raise ValueError(f"{text!r} is not a time: {error}") from None
    raise ValueError(f"{text!r} is not a time: write {_FORMS}")


def day_of(seconds: int) -> dt.date:
    """Returns the UTC day of a time."""
    return dt.date.fromordinal(_EPOCH.toordinal() + seconds // DAY)


def moment_of(seconds: int) -> dt.datetime:
    """Returns a time as a datetime in UTC."""
    return (_EPOCH + dt.timedelta(seconds=seconds)).replace(tzinfo=dt.timezone.utc)


def moments(times: Union[str, Iterable[Time]], every: str = "") -> List[int]:
    """Returns times as upper bounds. A text has them with commas between, and FIRST..LAST for all month ends. With
    ``every``, a range has the end of each "day", "week" (Sunday) or "month" from the start of FIRST on."""
    if every not in ("", "day", "week", "month"):
        raise ValueError(f"every is {every!r}: want day, week or month")
    found: List[int] = []
    ranges = False
    for time in times.split(",") if isinstance(times, str) else times:
        first, dots, last = time.partition("..") if isinstance(time, str) else (time, "", "")
        if dots:
            seconds, end = (lower if every else upper)(as_day(first)), upper(as_day(last))
        else:
            seconds = end = as_of(first)
        if seconds is None or end is None or end < seconds:
            raise ValueError(f"{time!r} is neither a time nor a range of months")
        found += _ends(seconds, end, every) if dots else [seconds]
        ranges = ranges or bool(dots)
    if every and not ranges:
        raise ValueError('every requires a range of dates, such as "2016-01..2016-12"')
    return found


def _ends(first: int, last: int, every: str) -> Iterable[int]:
    day_end = first - first % DAY + DAY - 1
    if every == "day":
        return range(day_end, last + 1, DAY)
    if every == "week":
        return range(day_end + (6 - day_of(first).weekday()) * DAY, last + 1, 7 * DAY)
    return _month_ends(day_of(first), last)


def _month_ends(day: dt.date, last: int) -> Iterator[int]:
    for month in itertools.count(12 * day.year + day.month - 1):
        end = _months(month // 12, month % 12 + 1, month % 12 + 1).last
        if end > last:
            return
        yield end


def bounds(start: Optional[Time], end: Optional[Time]) -> Dict[str, Optional[int]]:
    """Returns a Range of the protocol."""
    return {"from": lower(start), "to": upper(end)}


__all__ = ["Time", "bounds", "date", "dates", "day_of", "first_day", "lower", "moment_of", "moments", "upper"]
