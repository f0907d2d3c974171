"""Dates with offsets, in tables with and without a market zone."""

import asyncio
import datetime as dt
import unittest
import warnings
from typing import Any, List, Tuple

import pandas as pd
from kamaitachi import AsyncClient, Client, request

from .node import filings


class Market(unittest.TestCase):
    def create(self, **settings: Any) -> None:
        self.client = Client(filings().native)
        self.addCleanup(self.client.close)
        self.client.put_tables([{"name": "market", "cadence": "day", "indicators": ["v"], **settings}])
        self.addCleanup(self.client.remove, "table", table="market")

    def put(self, dates: Any, values: List[int]) -> str:
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            self.client.put(pd.DataFrame({"subject": "us:IBM", "report_date": dates, "v": values}), table="market")
        return "".join(str(w.message) for w in caught if w.category is UserWarning)

    def stored(self) -> List[Tuple[int, float]]:
        return [(row["report_date"].day, row["v"]) for row in self.client.get("us:IBM", table="market")]

    def test_a_quarterly_table_with_local_midnights_has_one_report_for_a_day(self) -> None:
        self.create(cadence="quarter", market_zone="Asia/Shanghai", local_midnights=True)
        self.assertIn("true", self.client.settings()["local_midnights"])
        instant = pd.to_datetime(["2023-12-30 16:00"], utc=True)
        self.put(["2023-12-31"], [1])
        self.put(instant, [2])
        self.assertEqual(self.stored(), [(31, 2)])
        found = self.client.period("v", subjects="us:IBM", start=instant[0], end=instant[0], table="market")
        self.assertEqual(list(found["v"]), [2])
        self.client.put_tables([{"name": "market", "local_midnights": False}])
        self.assertEqual(set(self.client.settings()["local_midnights"]), {"false"})

    def test_the_latest_time_of_a_local_day_wins(self) -> None:
        self.create(market_zone="America/New_York")
        self.assertIn("America/New_York", self.client.settings()["market_zone"])
        times = pd.to_datetime(["2024-01-09 19:00", "2024-01-09 10:00", "2024-01-10 19:30"]).tz_localize("America/New_York")
        self.assertEqual(self.put(times.append(times[2:]), [2, 1, 0, 3]), "")
        self.assertEqual(self.stored(), [(9, 2), (10, 3)])
        self.assertEqual(self.put(times[1:], [4, 3]), "")
        span: Any = {"start": times[0], "end": times[0], "table": "market"}

        async def panel() -> Any:
            async with AsyncClient(filings().native) as client:
                return await client.panel("v", **span)

        for found in (
            *self.client.pipeline([request.snapshot(iter(["v"]), subjects="us:IBM", limit=None, **span)]),
            self.client.search(**span),
            self.client.recent("v", "us:IBM", periods=times[:1], table="market"),
            self.client.panel("v", **span),
            asyncio.run(panel()),
        ):
            self.assertEqual(list(found["v"]), [4])

    def test_a_time_without_a_zone_is_local(self) -> None:
        self.create(market_zone="America/New_York")
        evening = pd.to_datetime(["2024-01-09 19:30"])
        self.assertEqual(self.put(evening, [1]), "")
        self.assertEqual(self.stored(), [(9, 1)])
        self.client.put_tables([{"name": "market", "cadence": "quarter"}])
        self.put(evening, [2])
        self.assertEqual(self.stored(), [(9, 1), (9, 2)])

    def test_a_time_is_stored_on_the_day_of_its_offset(self) -> None:
        self.create()
        self.assertEqual(self.put(["2024-01-08T16:00:00-05:00", "2024-01-09T19:30:00-05:00", "2024-01-11T07:30:00+08:00"], [1, 2, 3]), "")
        self.assertEqual(self.stored(), [(8, 1), (9, 2), (11, 3)])
        with self.assertRaisesRegex(ValueError, "market_zone"):
            self.put(["2024-01-09T19:30:00-05:00", "2024-01-09T20:30:00-05:00"], [4, 5])
        filing = {"subject": "us:IBM", "report_date": "2023-12-31", "declare_date": "2024-01-05T07:30:00+08:00", "v": 6}
        self.client.put([filing], table="market")
        self.assertEqual(self.client.get("us:IBM", table="market")["declare_date"][0].day, 5)

    def test_midnights_are_the_days_of_panels_and_joins(self) -> None:
        self.create()
        self.put(pd.date_range("2024-03-29", periods=6), [1, 2, 3, 4, 5, 6])
        for zone in ("Asia/Shanghai", "America/New_York", "Europe/London"):
            days = pd.date_range("2024-03-30", periods=3, tz=zone)
            span = {"start": days[0], "end": days[-1]}
            forms: List[Any] = [span, {**span, "every": "day"}, {"rows": [("us:IBM", day) for day in days]}]
            for form in (*forms, {"dates": f"{days[0]}..{days[-1]}", "every": "day"}):
                panel = self.client.panel("v", table="market", **form)
                self.assertEqual((list(panel["date"]), list(panel["v"])), (list(days.date), [2, 3, 4]), (zone, form))

    def test_a_midnight_reaches_the_report_at_its_instant(self) -> None:
        self.create()
        days = pd.date_range("2024-01-04", periods=2, tz="Asia/Tokyo")
        self.put(days.tz_convert(dt.timezone.utc), [1, 2])
        self.assertEqual(self.put(days[:1], [7]), "")
        self.assertEqual(self.stored(), [(3, 7), (4, 2)])
        self.assertEqual(list(self.client.recent("v", "us:IBM", periods=days[:1], table="market")["v"]), [7])
        joined = self.client.panel("v", table="market", rows=[("us:IBM", day) for day in days])
        self.assertEqual((list(joined["date"]), list(joined["v"])), (list(days.date), [7, 2]))
        self.assertEqual(list(self.client.panel("v", table="market", start=days[0], end=days[0])["v"]), [7])
        self.client.remove("reports", table="market", start=days[0], end=days[0])
        self.assertEqual(self.stored(), [(4, 2)])
