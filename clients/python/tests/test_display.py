"""A displayed result says what it leaves out, and uses the formats of the catalog."""

import unittest

from kamaitachi import Client, Table
from kamaitachi._formats import formatted

from .node import filings


class Display(unittest.TestCase):
    def setUp(self) -> None:
        self.client = Client(filings().native)
        self.addCleanup(self.client.close)
        self.client.put_tables([{"name": "shown", "indicators": ["a", "b"]}])
        self.addCleanup(self.client.remove, "table", table="shown")
        keys = ["us:AAPL", "us:IBM", "us:MCK", "us:WMT"]
        self.client.put({"subject": keys, "report_date": ["2023"] * 4, "a": [1, 2, -1, None], "b": [3] * 4}, table="shown")
        self.client.define("share", "a / b", table="shown", format="0.0%")

    def shows(self, table: Table, *parts: str) -> None:
        for part in parts:
            self.assertIn(part, repr(table))
            self.assertIn(part, table._repr_html_())

    def test_a_page_says_what_it_leaves_out(self) -> None:
        page = self.client.screen("a > 0", columns="share", table="shown", limit=1)
        self.shows(page, "33.3%", "1 of 2 rows", "2 match, 1 do not, 1 lack data")
        self.assertEqual((page.unknown, page[0]["share"]), (1, 1 / 3))
        self.shows(self.client.screen("a > 0", table="shown", offset=1), "1 of 2 rows")
        self.shows(self.client.groups("a", table="shown", limit=1), "1 of 3 rows")
        self.shows(self.client.snapshot("a", table="shown", subjects=["us:AAPL", "us:IBM"], limit=1), "more rows follow")

    def test_many_dates_say_how_many_lack_data(self) -> None:
        for limit in (1, None):
            table = self.client.screen_at_dates("a > 0", ["2022-06-30", "2024-06-30"], "latest", table="shown", limit=limit)
            self.shows(table, "up to 1 lack data, at 1 of 2 dates")
            self.assertEqual(table.unknown_by_date, [0, 1])

    def test_a_whole_result_has_no_footer(self) -> None:
        self.assertEqual(len(repr(self.client.screen("b > 0", table="shown")).splitlines()), 5)

    def test_formats(self) -> None:
        for value, pattern, text in (
            (-1234567.891, "#,##0.00", "-1,234,567.89"),
            (1234567.891, "0.0M", "1.2M"),
            (-0.0001, "0.0%", "0.0%"),
            (None, "0", "-"),
            (0.25, "", "0.25"),
        ):
            self.assertEqual(formatted(value, pattern), text)
