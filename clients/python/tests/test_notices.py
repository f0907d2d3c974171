"""Query options and notices, on real filings."""

import asyncio
import unittest
import warnings

from kamaitachi import AsyncClient, Client, Notice, NoticeWarning, request
from kamaitachi.times import day_of, moments

from .node import filings


class Notices(unittest.TestCase):
    def setUp(self):
        self.client = Client(filings().native)
        self.addCleanup(self.client.close)

    def test_a_notice_is_on_the_result_and_is_a_warning_of_the_caller(self):
        listed = ["us:IBM", "us:IBN0"]

        async def awaited():
            async with AsyncClient(filings().native) as client:
                return await client.screen(subjects=listed)

        for ask in (
            lambda: self.client.snapshot("assets", subjects=listed, field="assets"),
            lambda: self.client.pipeline([request.groups("category", subjects=listed, fresh="99y")])[0],
            lambda: self.client.screen_at_dates("", "2016-02..2016-02", "at-1d", every="week", subjects=listed),
            lambda: asyncio.run(awaited()),
        ):
            with warnings.catch_warnings(record=True) as caught:
                warnings.simplefilter("ignore")
                warnings.filterwarnings("always", "unknown_subjects", NoticeWarning)
                [notice] = (notice for notice in ask().notices if notice.code == "unknown_subjects")
            self.assertEqual([(warning.message.notice, warning.filename) for warning in caught], [(notice, __file__)])
            self.assertEqual(notice.count, 1)
            self.assertIn("us:IBN0", notice.message)

    def test_a_warning_shows_control_characters_as_escapes(self):
        self.assertNotIn("\x1b", str(NoticeWarning(Notice("stale", 1, "a\x1b[2J"))))

    def test_options(self):
        options = {"report_types": "annual", "fresh": "400d", "among": "assets > 1e12", "at": "2016-12-31", "known_at": "at-1d"}
        table = self.client.screen(columns="report_type, n = count()", limit=None, **options)
        self.assertEqual((set(table["report_type"]), set(table["n"]), table.notices), ({"annual"}, {len(table)}, ()))
        self.assertEqual(self.client.groups("category", **options)["subjects"][0], len(table))
        self.assertEqual(self.client.explain("us:IBM", **options).excluded_by, "among")
        self.assertIsNone(self.client.explain(table["subject"][0], **options).excluded_by)
        with self.assertRaisesRegex(ValueError, "requires a date in at"):
            self.client.screen(known_at="at-1d")


class WithoutANode(unittest.TestCase):
    def test_steps_of_a_range(self):
        for every, days in {"day": [24, 25, 26, 27, 28, 29, 1, 2, 3], "week": [25, 3], "month": [29]}.items():
            self.assertEqual([day_of(end).day for end in moments("2024-02-24..2024-03-03", every)], days)
        for dates, every in (("2024", "day"), ("2024..2025", "year")):
            with self.assertRaises(ValueError):
                moments(dates, every)
