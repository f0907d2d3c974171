"""Writes made-up daily prices of companies in the bundled filings, as CSV, to the file given as the argument.

The comparisons with pandas use them where the data set us-prices is absent. They have its columns and dates, and the irregularities
of a real market: holidays, missing days, listings, delistings, splits and equal prices. Every run writes the same file.
"""

import collections
import csv
import datetime
import gzip
import random
import sys
from collections.abc import Iterator
from pathlib import Path

FILINGS = Path(__file__).parent.parent / "ingest" / "sample" / "bundled" / "us_reports.csv.gz"
COMPANIES = 1200
FIRST, LAST = datetime.date(2015, 3, 20), datetime.date(2017, 3, 31)
HOLIDAYS = {"2015-07-03", "2015-11-26", "2015-12-25", "2016-01-01", "2016-05-30", "2016-07-04", "2016-11-24", "2016-12-26", "2017-01-02"}
# The comparisons name these symbols, and need their whole history.
COMPLETE = {"QQQ", "IBM", "AAPL", "COST", "KR", "NFLX"}


def symbols() -> list[str]:
    """Returns companies that have filed in most quarters."""
    with gzip.open(FILINGS, "rt", encoding="utf-8") as file:
        filings = collections.Counter(row["symbol"] for row in csv.DictReader(file))
    return sorted(COMPLETE.union(sorted(symbol for symbol, count in filings.items() if count >= 8)[:COMPANIES]))


def trading_days() -> list[str]:
    """Returns the days on which the market is open."""
    days = (FIRST + datetime.timedelta(n) for n in range((LAST - FIRST).days + 1))
    return [str(day) for day in days if day.weekday() < 5 and str(day) not in HOLIDAYS]


def bars(symbol: str, days: list[str]) -> Iterator[str]:
    """Yields the lines of one company."""
    draw = random.Random(symbol).random
    if symbol not in COMPLETE:
        listed = int(draw() * len(days)) if draw() < 0.04 else 0
        delisted = int(draw() * len(days)) if draw() < 0.04 else len(days)
        days = [day for day in days[listed:delisted] if draw() > 0.002]
    split = int(draw() * len(days)) if draw() < 0.05 else 0
    adjusted = 10 + 90 * draw()
    for n, day in enumerate(days):
        shares = 2 if n < split else 1
        opening = shares * adjusted * (1 + 0.01 * (draw() - draw()))
        if draw() > 0.02:
            adjusted *= 1 + 0.05 * (draw() - draw())
        close = shares * adjusted
        high, low = max(opening, close) * (1 + 0.01 * draw()), min(opening, close) * (1 - 0.01 * draw())
        yield f"{symbol},{day},{opening:.2f},{high:.2f},{low:.2f},{close:.2f},{100 * int(100 + 50_000 * draw())},{adjusted:.3f}\n"


def main() -> None:
    """Writes the file."""
    days = trading_days()
    with open(sys.argv[1], "w", encoding="utf-8") as file:
        file.write("symbol,date,open,high,low,close,volume,adj_close\n")
        for symbol in symbols():
            file.writelines(bars(symbol, days))


if __name__ == "__main__":
    main()
