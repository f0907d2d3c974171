"""Panels and as-of joins (docs/reference/queries.md#panels): their request, and its batches on a connection of its own."""

from __future__ import annotations

import datetime as dt
import math
from dataclasses import replace
from typing import Any, AsyncGenerator, Dict, Generator, Iterable, Iterator, List, Optional, Tuple, Union

from . import _frames, _watch_task, _watch_thread
from ._asked import Columns, Names, columns_of
from ._calls import Attempt, Call, Patience, Request
from ._common import Shared
from ._distinct import Distinct, distinct
from ._market import Market, after_market, eastern_midnights, in_market, stores_instants
from ._messages import PANEL, PANEL_BATCH
from ._msgpack import array_of, pack
from ._notices import marked, warn
from ._panel_table import Panel
from ._params import Params
from ._screens import _knowledge, _options, _universe
from ._session import Demands, Reply
from ._socket import Late
from ._watch import Step, Steps, Subscriber
from .errors import ClosedError, Error
from .times import DAY, Reading, Time, as_day, bounds, day_of, moment_of, moments, reader, time_of_day

_MAX_ROWS = 1_000_000  # of a join
_MIN_SILENCE = 3.0  # seconds: three heartbeats
_PER_ROW, _PER_FRAME = 14, 64  # the most bytes that a row takes besides its key, and a frame besides its fields


@in_market
def panel(
    columns: Columns = (),
    *,
    table: Union[str, int] = "",
    start: Optional[Time] = None,
    end: Optional[Time] = None,
    dates: Union[str, Iterable[Time], None] = None,
    every: str = "",
    rows: Any = None,
    on: Tuple[str, str] = ("subject", "date"),
    known_at: Optional[Time] = None,
    where: str = "",
    topic: str = "",
    subjects: Optional[Names] = None,
    tag: str = "",
    keyword: str = "",
    exact: bool = False,
    universe_now: bool = False,
    among: str = "",
    fresh: str = "",
    report_types: Optional[Names] = None,
    params: Params = None,
    saved: str = "",
) -> Request[Panel]:
    """Computes a screen's columns for all matches on each day of the table from ``start`` to ``end`` (docs/reference/queries.md#panels).
    ``panel`` returns all rows, and ``panel_batches`` yields them in parts of a few megabytes.

    Each row is as known on its day, unless ``known_at`` is ``"at-1d"``, ``"latest"`` or a day. ``dates`` or ``every`` choose
    other days, as in ``screen_at_dates``. A subject has no rows while it is overdue or delisted; ``fresh="0d"`` keeps only the days of its
    reports.

    ``rows`` makes it an as-of join, which returns exactly those rows in their order. It is a list of (subject, time), or a
    pandas, Polars or Arrow frame or a dict with the two columns that ``on`` names.

    ``saved`` names a saved screen. The other arguments are those of ``screen``. The client's ``timeout`` bounds the time for which
    the node may be silent, not the whole panel.
    """
    known, lag, day = (0, 0, None) if known_at is None else _knowledge(known_at)
    screen = _universe(where, topic, subjects, tag, keyword, exact, universe_now, None, day, table)
    _options(screen, among, fresh, report_types, params)
    screen.update(columns=columns_of(columns), notices=1, saved=saved)
    fields: Dict[str, Any] = {"screen": screen, **bounds(as_day(start), as_day(end)), "known": known, "lag": lag}
    if (start is not None or end is not None) + (dates is not None) + (rows is not None) > 1:
        raise ValueError("give only one of a range (start, end), dates and rows")
    if every and dates is None:
        if start is None or end is None:
            raise ValueError("every requires start and end, or a range in dates")
        dates = f"{day_of(fields.pop('from'))}..{moment_of(fields.pop('to')).isoformat()}"
    fields["dates"] = moments(() if dates is None else dates, every)
    if dates is not None and not fields["dates"]:
        raise ValueError("dates is empty: at least one is required")
    fields["row_subjects"], fields["row_times"], written = ([], [], []) if rows is None else _rows(rows, on)
    days = all(time % DAY == DAY - 1 for time in {*fields["dates"], *fields["row_times"]})
    request = Request("PANEL", fields, lambda batch, applied: Panel(days)._add(batch, applied), needs="panel")
    midnights = eastern_midnights(written) if days else []

    def steps(market: Market) -> Generator[Request[Any], Any, Request[Panel]]:
        if (yield from stores_instants(market, screen, midnights)):
            fields["row_times"] = [time - time % DAY for time in fields["row_times"]]
        return request

    return after_market(str(table), steps) if midnights else request


def _rows(rows: Any, on: Tuple[str, str]) -> Tuple[List[str], List[int], List[Reading]]:
    """Returns the subjects and times of a join, and its distinct times as they were written."""
    if isinstance(rows, Iterator):
        rows = list(rows)
    if isinstance(rows, (list, tuple)) and all(isinstance(row, (list, tuple)) for row in rows):
        if any(len(row) != len(on) for row in rows):
            raise ValueError("rows: want pairs of a subject and a time")
        rows = {name: [row[i] for row in rows] for i, name in enumerate(on)}
    columns = dict(_frames._named_columns(rows))
    if not all(name in columns for name in on):
        raise ValueError(f"rows has the columns {list(columns)}, not {list(on)}: name those of the subject and the time with on")
    subjects, times = (distinct(name, columns[name]) for name in on)
    if len(subjects) > _MAX_ROWS:
        raise ValueError(f"the join is too large: it has {len(subjects):,} rows, and at most {_MAX_ROWS:,} are allowed; split it")
    if not 0 < len(subjects) == len(times):
        raise ValueError(f"rows has {len(subjects)} subjects and {len(times)} times: want as many of each, from 1 to {_MAX_ROWS:,}")
    if (row := subjects.find(lambda subject: not isinstance(subject, str) or not subject)) is not None:
        raise ValueError(f"the subject of row {row} is {subjects[row]!r}: want its key as a string")
    read = reader()
    readings = {key: read(given) for key, given in times.values.items()}
    if (row := Distinct(times.keys, readings).find(lambda time: time is None)) is not None:
        raise ValueError(f"row {row} has no time")
    written = [time for time in dict.fromkeys(readings.values()) if time]
    # Among times of day, a midnight is one more such time, and must not see the day that follows it.
    intraday = any(time.timed for time in written)
    seconds = {
        key: time_of_day(time.midnight) if time.timed or (intraday and _has_clock(times.values[key])) else time.day + DAY - 1
        for key, time in readings.items()
        if time
    }
    return list(subjects), list(Distinct(times.keys, seconds)), written


def _has_clock(time: Any) -> bool:
    """Reports whether a time was given with a time of day, which may be midnight."""
    return (":" in time or (time.isdigit() and len(time) > len("20231231"))) if isinstance(time, str) else type(time) is not dt.date


def _pack_each(values: List[Any]) -> List[bytes]:
    """Returns the packed form of each value. A join repeats few values, and each is packed once."""
    packed = {value: pack(value) for value in set(values)}
    return list(map(packed.__getitem__, values))


class Stream(Subscriber):
    """The state of a panel. It is retried until the node's first response, and never afterwards."""

    def __init__(self, request: Request[Panel], shared: Shared, patience: Patience, demands: Demands, whole: bool) -> None:
        super().__init__(Request("PANEL", None, lambda batch, applied: (batch, applied), needs=request.needs), shared)
        self._fields, self._read, self._demands, self._whole = request.fields or {}, request.read, demands, whole
        self._silence = math.inf if patience.timeout is None else max(patience.timeout, _MIN_SILENCE)
        self._patience = replace(patience, timeout=self._silence)

    def _ask(self, attempt: Attempt, call: Call[Any]) -> Steps[Reply]:
        """Sends the rows of a join in as many frames as the node's limit requires."""
        subjects, times = self._fields["row_subjects"], self._fields["row_times"]
        wire = PANEL.write({**self._fields, "row_subjects": (), "row_times": (), "total_rows": len(subjects)})
        longest = max((len(key.encode()) for key in set(subjects)), default=0)
        step = max(1, (self._session.welcome["max_request"] - len(pack(wire)) - _PER_FRAME) // (longest + _PER_ROW))
        packed = [_pack_each(subjects), _pack_each(times)]
        parts = [[*wire[:-3], *(array_of(column[at : at + step]) for column in packed), wire[-1]] for at in range(0, len(subjects), step)]
        parts = parts or [wire]
        frames = [self._session.request(call.number, pack(part), 0, call.demands, continues=i > 0) for i, part in enumerate(parts)]
        return (yield from self._receive(b"".join(frames), self._silence, math.inf))

    def steps(self) -> Generator[Union[Step, Panel], bytes, None]:
        """Yields the steps of the connection, and between them each batch, or at the end the whole panel."""
        batch, applied = yield from self._subscribe(self._patience, self._demands)
        result: Optional[Panel] = None
        stale = batch.get("delay")
        try:
            while True:
                if batch["total"] or batch["subjects"] or not batch["more"]:  # otherwise it is a heartbeat
                    result = result._add(batch, applied) if self._whole and result is not None else self._read(batch, applied)
                    if not (self._whole and result.more):
                        marked(result, stale)
                        if not result.more:  # the last batch has all notices
                            warn(result)
                        yield result
                if not batch["more"]:
                    return
                reply = yield from self._receive(b"", self._silence, math.inf)
                batch, applied = reply.decode(PANEL_BATCH), reply.applied
                stale = stale or reply.stale
        except Error as fault:
            fault.operation, fault.address = "PANEL", self._node.address
            raise

    def _advance(self, steps: Generator[Union[Step, Panel], Any, None], outcome: Union[bytes, Exception, None]) -> Union[Step, Panel, None]:
        """Returns the next step, given the outcome of the previous one; None = the panel is complete."""
        if self._shared.closed:
            raise ClosedError("the client is closed")
        try:
            return steps.throw(outcome) if isinstance(outcome, Exception) else steps.send(outcome)
        except StopIteration:
            return None

    def batches(self) -> Generator[Panel, None, None]:
        """Runs the steps on the caller's thread, so that the node sends no faster than the caller reads."""
        link, steps = _watch_thread.Link(self._shared.settings), self.steps()
        outcome: Union[bytes, Exception, None] = None
        try:
            while (step := self._advance(steps, outcome)) is not None:
                if isinstance(step, Panel):
                    outcome = None
                    yield step
                    continue
                try:
                    outcome = link.carry_out(step)
                except (OSError, Late) as error:
                    outcome = error
        finally:
            link.replace(None)

    async def async_batches(self) -> AsyncGenerator[Panel, None]:
        """Is batches for asyncio."""
        link, steps = _watch_task.Link(self._shared.settings), self.steps()
        outcome: Union[bytes, Exception, None] = None
        try:
            while (step := self._advance(steps, outcome)) is not None:
                if isinstance(step, Panel):
                    outcome = None
                    yield step
                    continue
                try:
                    outcome = await link.carry_out(step)
                except (OSError, Late) as error:
                    outcome = error
        finally:
            link.disconnect()
