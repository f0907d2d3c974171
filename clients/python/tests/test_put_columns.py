"""put sends the same bytes for an array as for a list of its values, and knows panels and cadences."""

import datetime as dt
import struct
import sys
import unittest
import warnings

import numpy as np
import pandas as pd
from kamaitachi import Client, _writes
from kamaitachi._frames import columns_of
from kamaitachi._market import Market
from kamaitachi._msgpack import unpack
from kamaitachi._scalars import widened

from .node import Node
from .test_frames import needs_frames, pa, pl


def sent(rows):
    """Returns the packed reports of each request. The rows must not be daily."""
    parts, steps, reply = [], _writes.put(rows), None
    try:
        while True:
            request = steps.send(reply)
            reply = Market() if request.operation == "TABLES" else 1
            if request.operation == "PUT":
                parts.append(request.fields["reports"])
    except StopIteration:
        return parts


def reports(rows):
    return [report for part in sent(rows) for report in unpack(part)]


def frame(rows):
    random = np.random.default_rng(1)

    def holed(values):
        return pd.Series(values).mask(random.random(rows) < 0.3)

    days = pd.Timestamp("2000-01-31") + pd.to_timedelta(np.arange(rows) // 300 * 91, "D")
    return pd.DataFrame(
        {
            "subject": ["é" * (i % 30) + str(i % 300) for i in range(rows)],
            "report_date": days,
            "report_type": holed(random.choice(["annual", "quarter"], rows)),
            "declare_date": holed((days + pd.Timedelta(hours=16)).tz_localize("America/New_York")),
            "period": holed(random.choice(["Q1", "FY"], rows)).astype("category"),
            "year": holed(days.year),
            "double": holed(random.normal(size=rows)),
            "single": holed(random.random(rows) + 1).astype("float32"),
            "whole": holed(random.integers(-9, 9, rows)).astype("Int64"),
            "truth": holed(pd.array(random.random(rows) < 0.5, dtype="boolean")),
        }
    )


class Encoding(unittest.TestCase):
    def test_pandas_and_numpy_equal_lists(self):
        rows = frame(16_000)
        want = sent(columns_of(rows))
        self.assertGreater(len(want), 1)
        self.assertEqual(sent(rows), want)
        self.assertEqual(sent(rows.set_index(["subject", "report_date"])), want)
        self.assertEqual(sent({name: column.to_numpy() for name, column in rows.items()}), want)
        self.assertEqual([report[6][0] for report in reports(rows)], columns_of(rows)["double"])
        self.assertEqual(sent(rows[:0]), [])

    @needs_frames
    def test_arrow_and_polars_equal_lists(self):
        rows = frame(2_000)
        table = pa.Table.from_pandas(rows)
        chunked = pa.concat_tables([table[:700], table[700:]])
        days = pl.from_arrow(table).cast({"report_date": pl.Date})
        for other in (table, chunked, pl.from_arrow(table), days, days.to_arrow(), table.to_pandas(types_mapper=pd.ArrowDtype)):
            self.assertEqual(sent(other), sent(columns_of(rows)))

    def test_missing_values_and_their_neighbours(self):
        # The bytes of the first number end as a packed NaN begins.
        tricky, negative_nan = struct.unpack(">2d", bytes.fromhex("40cb7ff800000000fff8000000000001"))
        values = {"a": np.array([tricky]), "b": np.array([0]), "c": np.array([negative_nan]), "d": np.ma.array([1.0], mask=True)}
        got = reports({"subject": ["A"], "report_date": ["1970-01-02"], **values, "e": ["-nan"]})
        self.assertEqual(got, [["A", 86_400, "", None, "", 0, [tricky, 0, None, None, None]]])

    def test_float32_is_the_decimal_that_it_prints_as(self):
        random = np.random.default_rng(2)
        tens = np.float32(10.0 ** np.arange(-9, 20))
        near = [np.nextafter(tens, np.float32(to)) for to in (0, np.inf)]
        anywhere = random.normal(size=30_000) * 10.0 ** random.integers(-9, 20, 30_000)
        values = np.concatenate([tens, *near, anywhere, np.arange(-500, 500) / 100]).astype("float32")
        got = reports({"subject": list(map(str, range(len(values)))), "report_date": ["2024"] * len(values), "v": values})
        self.assertEqual([report[6][0] for report in got], list(map(widened, values.tolist())))

    def test_python_does_not_loop_over_the_rows(self):
        rows, lines = frame(90_000), []

        def trace(at, *_):
            if at.f_globals.get("__package__") == "kamaitachi":
                lines.append(None)
                return trace

        before = sys.gettrace()
        sys.settrace(trace)
        try:
            sent(rows)
            single = len(lines)
            sent(pd.concat([rows, rows.assign(subject="x" + rows.subject)]))
        finally:
            sys.settrace(before)
        self.assertLess(len(lines) - 2 * single, len(rows) // 2)

    def test_an_error_names_the_first_bad_row(self):
        for column, value in (("subject", 7), ("report_date", None), ("year", 2.5), ("year", 2**40), ("double", "x")):
            rows = frame(9).astype({column: object} if value and column != "year" else {})
            rows.loc[[4, 6], column] = value
            with self.assertRaisesRegex((TypeError, ValueError), "^row 4: "):
                sent(rows)


class Tables(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        node = Node().await_ready()
        cls.addClassCleanup(node.stop)
        cls.client = Client(node.native)
        cls.addClassCleanup(cls.client.close)
        cls.prices = pd.DataFrame({"subject": "A", "date": pd.date_range("2023-01-01", "2024-01-31"), "close": 2.0})

    def put_silently(self, *args, **kwargs):
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            self.client.put(*args, **kwargs)

    def test_daily_rows_in_a_quarterly_table_and_both_remedies(self):
        for create in (True, False):
            with self.assertWarnsRegex(UserWarning, "rows are daily, but table 'old' has the cadence 'quarter'"):
                self.client.put(self.prices, table="old", create=create)
        self.put_silently(self.prices[::91], table="old")
        with self.assertRaisesRegex(ValueError, "not 'day': change it with put_tables"):
            self.client.put(self.prices, table="old", cadence="day")
        self.client.put_tables([{"name": "old", "cadence": "day"}])
        self.put_silently(self.prices, table="old")
        self.put_silently(self.prices, table="new", create=True, cadence="day")
        for table in ("old", "new"):
            [row] = self.client.panel("then = ago(report_date, 3m)", table=table, dates=["2024-01-10"])
            self.assertEqual(row["then"], dt.date(2023, 10, 10))

    def test_a_panel_can_be_written_back(self):
        self.put_silently(self.prices, table="px", create=True, cadence="day")
        panel = self.client.panel("twice = 2 * close", table="px", start="2024")
        self.assertEqual(len(panel), 31)
        for table, rows in (("a", panel), ("b", panel.to_pandas().set_index(["date", "subject"]))):
            self.put_silently(rows, table=table, create=True, cadence="day")
            self.assertEqual(list(self.client.panel("twice", table=table)), list(panel))
        with self.assertRaisesRegex(TypeError, "both have dates"):
            self.client.put(self.client.panel("report_date, close", table="px"), table="px")
