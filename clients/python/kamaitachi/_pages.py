"""Fetches results that take several requests.

A write between two pages could move rows from one page to the other, and lose or repeat them. All pages must
therefore have the same applied index. A cursor ensures that; without one, the fetch starts over if they differ.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from typing import Any, Callable, Generator, List, Optional, Sequence, TypeVar

from ._calls import Request
from ._messages import OPERATIONS
from ._msgpack import pack, unpack
from ._notices import marked
from .errors import DataChangedError, ExpiredError, TooLargeError
from .table import Table, joined, reordered
from .times import DAY

T = TypeVar("T")

#: The maximum number of rows in one response.
MAX_PAGE = 10_000
#: The number of rows of a query that has no limit and names no subjects.
DEFAULT_PAGE = 10
#: How often a fetch starts over before it fails.
MAX_RESTARTS = 3

Fetch = Generator[Request[Any], Any, T]


def _by_cursor(first: Request[T], following: Callable[[List[T]], Optional[Request[T]]]) -> Fetch[List[T]]:
    """Returns all pages of a cursor. Of the following requests it uses only the readers."""
    number, asked, answered = OPERATIONS[first.operation]
    fields = {"operation": number, "query": pack(asked.write(first.fields))}
    pages: List[T] = []
    request: Optional[Request[T]] = first
    while request is not None:
        page, applied = yield Request("PAGE", fields, lambda *both: both, at_least=first.at_least)
        delay = page.get("delay")
        pages.append(marked(request.read({**answered.read(unpack(page["result"])), "delay": delay}, applied), delay))
        fields, request = {**fields, "cursor": page["next"]}, following(pages) if page["next"] else None
    return pages


def at_one_index(
    first: Request[T],
    following: Callable[[List[T]], Optional[Request[T]]],
    indexes: Callable[[T], Sequence[int]],
    page: Optional[T] = None,
    whole: bool = False,
) -> Fetch[List[T]]:
    """Returns all pages of a result. following returns the request after some pages, or None after the last one.
    indexes returns the applied indexes of a page. page is the response to first, if that was already sent.
    whole says that all rows are requested, so that a cursor can serve."""
    if whole and first.operation != "BACKTEST" and (page is None or following([page]) is not None):
        with suppress(TooLargeError, ExpiredError):
            return (yield from _by_cursor(first, following))
    newest = 0  # sent with each request, so that a node that lags does not answer with older data
    for _ in range(MAX_RESTARTS + 1):
        pages = [page if page is not None else (yield replace(first, at_least=newest))]
        seen, page = set(indexes(pages[0])), None
        while (request := following(pages)) is not None and len(seen) == 1:
            pages.append((yield replace(request, at_least=max(seen))))
            seen.update(indexes(pages[-1]))
        if request is None and (len(seen) == 1 or len(pages) == 1):
            return pages
        newest = max(seen)
    error = DataChangedError(
        f"the data changed while the pages of the result were fetched, in each of {MAX_RESTARTS + 1} attempts; "
        "retry when writes pause, or request fewer rows"
    )
    error.operation = first.operation
    raise error


def table_indexes(table: Table) -> Sequence[int]:
    """Returns the applied indexes of a page. Each date of a back-test has its own."""
    return table._indexes or (table.applied,)


def paged(
    build: Callable[[int, int], Request[Table]],
    offset: int,
    limit: Optional[int],
    join: Callable[[List[Table]], Table] = joined,
    named: Sequence[str] = (),
) -> Request[Table]:
    """Returns a request for limit rows from offset on. None or -1 is all rows, and so is 0 if the query has named
    subjects. build returns the request for one page from its offset and limit, and the page's ``more`` tells
    whether another one follows."""
    wanted = None if limit == -1 or (limit == 0 and len(named) > DEFAULT_PAGE) else limit
    if wanted is not None and wanted <= MAX_PAGE:
        return build(offset, wanted)
    first = build(offset, MAX_PAGE)

    def following(pages: List[Table]) -> Optional[Request[Table]]:
        done = len(pages) * MAX_PAGE
        size = MAX_PAGE if wanted is None else min(wanted - done, MAX_PAGE)
        return build(max(offset, 0) + done, size) if pages[-1].more and size > 0 else None

    def complete(page: Table) -> Fetch[Table]:
        pages = yield from at_one_index(first, following, table_indexes, page, wanted is None)
        return join(pages) if len(pages) > 1 else pages[0]

    return replace(first, complete=complete)


def joined_by_day(pages: List[Table]) -> Table:
    """Joins pages that each have some rows of every report date, newest date first."""
    table = joined(pages)
    return reordered(table, [-(seconds // DAY) for seconds in table._columns["report_date"].stored])


def joined_by_date(pages: List[Table]) -> Table:
    """Joins pages of a back-test, which each have some rows of every date."""
    return reordered(joined(pages), [date for page in pages for date, rows in enumerate(page._rows_by_date) for _ in range(rows)])
