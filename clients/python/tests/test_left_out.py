"""Overdue and delisted subjects, on real filings."""

import unittest
import warnings
from contextlib import closing

from kamaitachi import Client, NoticeWarning

from .node import filings
from .test_features import without


class LeftOut(unittest.TestCase):
    def setUp(self):
        self.client = Client(filings().native)
        self.addCleanup(self.client.close)
        caught = warnings.catch_warnings()
        caught.__enter__()
        self.addCleanup(caught.__exit__)
        warnings.simplefilter("ignore", NoticeWarning)
        self.everyone = self.client.screen(topic="us_listed", fresh="none")
        self.current = self.client.screen(topic="us_listed")

    def test_screens_and_groups_count_them(self):
        left_out = self.everyone.total - self.current.total
        self.assertGreater(left_out, 0)
        self.assertEqual((self.everyone.left_out, self.current.left_out), (0, left_out))
        self.assertIn(f"{left_out:,} left out as overdue or delisted", str(self.current))
        self.assertEqual(self.client.groups("category", topic="us_listed").left_out, left_out)
        with closing(self.client.watch(topic="us_listed")) as watch:
            self.assertEqual(next(watch).page.left_out, left_out)
        one = self.client.screen(topic="us_listed", at="2016-12-31")
        many = self.client.screen_at_dates("", "2016-12..2016-12", topic="us_listed")
        self.assertEqual(list(many.left_out_by_date), [one.left_out])

    def test_a_ranking_has_the_universe_of_a_screen(self):
        self.assertEqual(len(self.client.snapshot("assets", topic="us_listed", limit=None)), self.current.total)
        self.assertEqual(len(self.client.snapshot("assets", topic="us_listed", limit=None, fresh="none")), self.everyone.total)
        with self.assertRaisesRegex(ValueError, "set start"):
            self.client.snapshot("assets", topic="us_listed", fresh="5d")

    def test_a_node_of_the_previous_release_gets_rankings_without_the_field(self):
        with without("release_0_8"), Client(filings().native) as client:
            self.assertEqual(len(client.snapshot("assets", topic="us_listed", limit=None)), self.everyone.total)
            self.assertEqual(client.screen(topic="us_listed").left_out, 0)
            with closing(client.watch_snapshot("assets", topic="us_listed", limit=10_000)) as watch:
                self.assertEqual(len(next(watch).page), self.everyone.total)
