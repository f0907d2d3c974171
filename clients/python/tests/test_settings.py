"""The settings of tables are written, listed and applied."""

import datetime as dt
import unittest

import kamaitachi
from kamaitachi import Client

from .node import filings


class Settings(unittest.TestCase):
    def setUp(self):
        self.client = Client(filings().native)
        self.addCleanup(self.client.close)
        self.client.put_tables([{"name": "settings", "indicators": ["a", {"id": "eps", "per_share": True}, "split"]}])
        self.addCleanup(self.client.remove, "table", table="settings")

    def listed(self):
        """Returns the columns from cadence to shares."""
        listing = self.client.settings()
        self.assertEqual(list(listing.names[11:]), ["market_zone", "local_midnights", "rows_table", "overdue", "forecasts"])
        return tuple(next(row for row in listing if row["name"] == "settings"))[3:11]

    def test_settings_are_set_applied_and_cleared(self):
        rows = {"subject": ["us:IBM"] * 4, "report_date": ["2010", "2023", "2023", "2023"], "report_type": ["A", "A", "A", "B"]}
        rows.update(declare_date=["2011-03-01", "2024-03-01", "2024-06-01", "2024-07-01"], a=[1, 2, None, 4], eps=[1, 2, 3, 4])
        self.client.put(rows, table="settings")
        self.assertEqual(self.client.expired("settings", "10y")[:5], (1, 2, 1, dt.date(2023, 12, 31), dt.date(2013, 12, 31)))
        self.client.put_tables([{"name": "settings", "keep": "10y", "report_types": ["A", "B"], "amendments": "merge", "splits": "split"}])
        self.assertEqual(self.listed(), ("quarter", "10y", "A,B", "merge", "settings.split", "eps", "everywhere", None))
        self.assertEqual([(r["a"], r["eps"]) for r in self.client.period(ids="a, eps", subjects="us:IBM", table="settings")], [(2, 3)])
        cleared = {"keep": "none", "report_types": [], "amendments": "replace", "splits": "none"}
        self.client.put_tables([{"name": "settings", **cleared, "indicators": [{"id": "eps", "per_share": False}]}])
        self.assertEqual(self.listed(), ("quarter", None, None, "replace", None, None, "everywhere", None))

    def test_shares_replaces_per_share_and_is_cleared(self) -> None:
        for shares, listed in ((True, "eps"), (None, "eps"), (False, None)):
            self.client.put_tables([{"name": "settings", "indicators": [{"id": "eps", "shares": shares}]}])
            self.assertEqual(self.listed()[-3:], (None, "everywhere", listed))
        with self.assertRaisesRegex(kamaitachi.BadRequestError, "exclude each other"):
            self.client.put_tables([{"name": "settings", "indicators": [{"id": "eps", "shares": True, "per_share": True}]}])

    def test_placement_is_set_and_cleared(self):
        for placement in ("split", "everywhere"):
            self.client.put_tables([{"name": "settings", "placement": placement}])
            self.assertEqual(self.listed()[-2], placement)
        with self.assertRaisesRegex(ValueError, "placement 'sharded'"):
            self.client.put_tables([{"name": "settings", "placement": "sharded"}])

    def test_bad_values_are_named(self):
        with self.assertRaisesRegex(kamaitachi.BadRequestError, 'keep "10"'):
            self.client.put_tables([{"name": "settings", "keep": "10"}])
        with self.assertRaisesRegex(ValueError, "amendments 'mix'"):
            self.client.put_tables([{"name": "settings", "amendments": "mix"}])
