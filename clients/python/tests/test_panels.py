"""Panels and as-of joins."""

import asyncio
import datetime as dt
import importlib.util
import pathlib
import tempfile
import unittest

from kamaitachi import AsyncClient, BadRequestError, Client, ConnectionLostError, NoticeWarning

from .node import Node

PRICES = """subject,report_date,name,topics,close
a,2024-01-02,A,t,8
a,2024-01-03,A,t,10
b,2024-01-02,,,5
"""
COLUMNS = "close, up = close > 6, name, topic, report_date"
DAYS = [dt.date(2024, 1, 2), dt.date(2024, 1, 3)]


def needs(module):
    return unittest.skipUnless(importlib.util.find_spec(module), f"needs {module}")


def node_with_prices():
    node = Node("limits.max_request=16KiB").await_ready()
    with tempfile.TemporaryDirectory() as folder:
        file = pathlib.Path(folder, "px.csv")
        file.write_text(PRICES)
        node.command("import", "-table", "px", "-create", "-cadence", "day", str(file))
    return node


class Panels(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = node_with_prices()
        cls.addClassCleanup(cls.node.stop)
        cls.client = Client(cls.node.native)
        cls.addClassCleanup(cls.client.close)

    def panel(self, columns="close", **options):
        return self.client.panel(columns, **{"table": "px", "fresh": "0d", **options})

    def test_a_time_of_day_does_not_see_the_close_of_its_day(self) -> None:
        times = [dt.datetime(2024, 1, 3, 9), dt.datetime(2024, 1, 3), "2024-01-03T09:00:00+09:00", "2024-01-03T00:00:00-05:00", DAYS[1]]
        joined = self.panel(rows=[("a", time) for time in times], fresh="")
        self.assertEqual((joined.notices, list(joined["close"])), ((), [8, 8, 8, 8, 10]))
        self.assertEqual([time.strftime("%T") for time in joined["date"]], ["09:00:00", "00:00:01", "00:00:01", "05:00:00", "23:59:59"])

    def test_a_local_midnight_is_its_calendar_day(self) -> None:
        for offset in ("+09:00", "-05:00"):
            midnights = [f"{day}T00:00:00{offset}" for day in DAYS[:2]]
            joined = self.panel(rows=[("a", time) for time in midnights])
            self.assertEqual((joined.notices, list(joined)), ((), [("a", DAYS[0], 8), ("a", DAYS[1], 10)]))
            for name in ("at", "known_at"):
                screens = [self.client.screen(table="px", subjects="a", columns="close", **{name: time}) for time in midnights]
                self.assertEqual([table["close"][0] for table in screens], [8, 10])
            self.assertEqual(list(self.client.screen_at_dates("", midnights, table="px", subjects="a", columns="close")["close"]), [8, 10])

    def test_a_day_sees_nothing_of_the_next_if_midnights_are_stored_as_instants(self) -> None:
        self.client.put_tables([{"name": "instants", "cadence": "day", "indicators": [{"id": "close"}]}])
        reports = [{"subject": "a", "report_date": f"2024-01-0{day - 1}T15:00:00Z", "close": day} for day in (8, 9)]
        self.client.put(reports, table="instants")
        midnight = "2024-01-08T00:00:00+09:00"
        self.assertEqual(list(self.client.panel("close", table="instants", rows=[("a", midnight)])["close"]), [8])
        self.assertEqual(list(self.client.screen(table="instants", columns="close", at=midnight)["close"]), [8])

    def test_both_clients_return_the_rows_whole_and_in_batches(self):
        options = {"table": "px", "fresh": "0d", "where": "close > $least", "params": {"least": 1}}

        async def awaited():
            async with AsyncClient(self.node.native) as client:
                return [await client.panel("close", **options)], [batch async for batch in client.panel_batches("close", **options)]

        for batches in ([self.panel(**options)], self.client.panel_batches("close", **options), *asyncio.run(awaited())):
            self.assertEqual([row for batch in batches for row in batch], [("a", DAYS[0], 8), ("b", DAYS[0], 5), ("a", DAYS[1], 10)])
        self.assertIn("2024-01-03", repr(self.panel()))
        with self.assertWarnsRegex(NoticeWarning, "stale"):
            self.assertEqual(list(self.panel(start=DAYS[1], end="2024-01", every="day")), [("a", DAYS[1], 10)])

    def test_a_join_keeps_its_order_across_requests_and_batches(self):
        rows = [("a", DAYS[1]), ("b", DAYS[0])] * 33_000 + [("none", DAYS[0]), ("a", DAYS[0])]
        values = [10, 5] * 33_000 + [None, 8]
        self.assertTrue(list(self.panel(rows=rows)) == [(*row, value) for row, value in zip(rows, values)])

    def test_bad_arguments(self):
        rows = ([], [("a", None)], [(1, "2024")], [("a",)], {"ticker": ["a"], "date": ["2024"]})
        for options in ({"dates": []}, {"every": "day"}, {"start": "2024", "dates": "2024"}, *({"rows": r} for r in rows)):
            with self.subTest(options), self.assertRaises(ValueError):
                self.panel(**options)
        with self.assertRaises(BadRequestError):
            self.panel("x = close +")

    def test_a_bad_row_of_a_join_is_named_among_repeated_rows(self):
        good = [("a", DAYS[0])] * 3
        for bad, message in ((("a", None), "row 3 has no time"), (("", DAYS[0]), "row 3 is ''"), ((["a"], DAYS[0]), r"row 3 is \['a'\]")):
            with self.subTest(message), self.assertRaisesRegex(ValueError, message):
                self.panel(rows=[*good, bad, *good, bad])

    def test_a_lost_node_is_an_error(self):
        node = node_with_prices()
        self.addCleanup(node.stop)
        with Client(node.native) as client, self.assertRaises(ConnectionLostError):
            for _ in client.panel_batches({f"c{i}": "close" for i in range(400)}, table="px", rows=[("a", DAYS[0])] * 20_000):
                node.kill()

    def check_frames(self, frame_of, convert, rows_of):
        """Compares the frame of a result with its rows, for days, for times, and without rows."""
        noon = dt.datetime(2024, 1, 3, 12, tzinfo=dt.timezone.utc)  # It sees the close of the day before.
        for times in ([*DAYS, DAYS[0]], [noon] * 3):
            result = self.panel(COLUMNS, rows=frame_of({"k": ["a", "none", "b"], "t": times}), on=("k", "t"), fresh="")
            self.assertEqual(result[0], ("a", times[0], 8, True, "A", ["t"], DAYS[0]))
            self.assertEqual(rows_of(convert(result)), rows_of(convert(super(type(result), result))))
        self.assertEqual(convert(self.panel(COLUMNS, start="2030")).shape, (0, 7))

    @needs("pandas")
    def test_pandas(self):
        import pandas

        self.check_frames(pandas.DataFrame, lambda result: result.to_pandas(), lambda frame: (list(frame.dtypes), frame.to_csv()))

    @needs("polars")
    def test_polars(self):
        import polars

        self.check_frames(polars.DataFrame, lambda result: result.to_polars(), lambda frame: (frame.schema, frame.rows()))
        result = self.panel("close, name", rows=[("a", DAYS[1]), ("none", DAYS[0]), ("b", DAYS[0])] * 23_000)  # several batches
        result.to_polars()[0, "close"] = -1.0  # it must not reach the result
        self.assertEqual(result[0][2], 10)
        self.assertTrue(result.to_polars().rows() == list(result))

    @needs("pyarrow")
    def test_arrow(self):
        import pyarrow

        self.check_frames(pyarrow.table, lambda result: result.to_arrow(), lambda frame: (frame.schema, frame.to_pylist()))
