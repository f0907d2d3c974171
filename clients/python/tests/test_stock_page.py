"""Adjusted history, and filters on a saved screen."""

import datetime as dt
import unittest

import kamaitachi
from kamaitachi import Client

from .node import filings


class StockPage(unittest.TestCase):
    def setUp(self):
        self.client = Client(filings().native)
        self.addCleanup(self.client.close)
        indicators = [{"id": "close", "per_share": True}, "split"]
        self.client.put_tables([{"name": "bars", "cadence": "day", "splits": "split", "indicators": indicators}])
        self.addCleanup(self.client.remove, "table", table="bars")
        rows = {"subject": ["us:IBM", "us:IBM", "us:AAPL"], "report_date": ["2024-01-02", "2024-01-03", "2024-01-02"]}
        self.client.put({**rows, "close": [100, 26, -1], "split": [None, 4, None]}, table="bars")
        self.client.save_screen("quotes", "", table="bars", columns="close, report_date, key = subject")

    def test_history_is_adjusted(self):
        for read, more in ((self.client.period, {}), (self.client.recent, {}), (self.client.recent, {"limit": None})):
            for adjusted, want in ((False, [26, 100]), (True, [26, 25])):
                self.assertEqual([row["close"] for row in read("close", "us:IBM", table="bars", adjusted=adjusted, **more)], want)

    def test_each_kind_of_filter(self):
        for each in (
            {"column": "close", "min": 0, "max": None},
            {"column": "report_date", "from": dt.date(2024, 1, 3), "to": "2024-01-03"},
            {"column": "key", "in": {"us:IBM", '") or ("'}},
            {"column": "key", "contains": "ibm"},
        ):
            table = self.client.run_saved("quotes", filters=[each], select="close")
            self.assertEqual(([row["close"] for row in table], table.names[2:]), ([26], ["close"]))
            self.assertTrue(any(part["failed"] for part in self.client.explain_saved("quotes", "us:AAPL", filters=[each])))
            events = self.client.watch_saved("quotes", filters=[each], select=["close"])
            self.addCleanup(events.close)
            self.assertEqual([row["close"] for row in next(events).page], [26])

    def test_a_selected_name_may_have_commas(self):
        self.client.save_screen("means", "", table="bars", columns="close, report_date, mean(close, 2d)")
        self.assertEqual(self.client.run_saved("means", select="mean(close, 2d), close").names[2:], ["mean(close, 2d)", "close"])

    def test_bad_filters_are_named(self):
        for filters, error, text in (
            ({"column": "close"}, TypeError, "list of dicts"),
            ([{"column": "close", "min": float("nan")}], TypeError, "finite number"),
            ([{"column": "key", "in": [1]}], TypeError, "want a string"),
            ([{"column": "close", "above": 1}], ValueError, "above"),
            ([{"column": "close", "min": 1}] * 65, ValueError, "at most 64"),
            ([{"column": "open", "min": 1}], kamaitachi.BadRequestError, "open"),
        ):
            with self.assertRaisesRegex(error, text):
                self.client.run_saved("quotes", filters=filters)
