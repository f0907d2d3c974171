"""Empty rows, added topics, and the imports of a local client."""

import asyncio
import contextlib
import os
import tempfile
import unittest
import warnings
from pathlib import Path
from unittest import mock

import kamaitachi
import pandas as pd

from .node import PROGRAM


class Loading(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.folder = Path(folder.name)
        with mock.patch.dict(os.environ, PATH=os.path.dirname(PROGRAM)):
            cls.client = kamaitachi.local(cls.folder / "data")
        cls.addClassCleanup(cls.client.close)

    @contextlib.contextmanager
    def warns(self, pattern=""):
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always", UserWarning)
            yield
        found = [w for w in caught if w.category is UserWarning]
        self.assertEqual([w.filename for w in found], [__file__] * bool(pattern), [str(w.message) for w in found])
        if pattern:
            self.assertRegex(str(found[0].message), pattern)

    def file(self, name, text):
        (self.folder / name).write_text(text, "utf-8")
        return self.folder / name

    def closes(self, table, subject):
        return [row["close"] for row in self.client.period("close", subjects=subject, table=table, start="2024-01-01", end="2025")]

    def test_skip_empty(self):
        days = [f"2024-03-0{day}" for day in (4, 5, 6)]
        rows = {"subject": ["B"] * 3, "report_date": days, "close": [0, None, None], "volume": [None, 5, None], "name": [None, None, "Bee"]}
        for table, given in (("lists", rows), ("frame", pd.DataFrame(rows))):
            with self.warns():
                self.client.put(given, table=table, create=True, cadence="day", skip_empty=True)
            self.assertCountEqual(self.closes(table, "B"), [0, None])
        self.assertEqual(self.client.subjects(q="Bee")["subject"], ["B"])
        self.assertEqual(self.client.put([{"subject": "B", "report_date": days[0], "close": None}], table="lists", skip_empty=True), 0)
        self.client.put(rows, table="lists")
        self.assertEqual(len(self.closes("lists", "B")), 2)  # A daily table skips the empty row by itself.
        self.client.put(rows, table="quarterly", create=True, cadence="quarter")
        self.assertEqual(len(self.closes("quarterly", "B")), 3)

    def test_an_empty_row_does_not_win_its_day(self):
        self.client.put_tables([{"name": "ny", "cadence": "day", "market_zone": "America/New_York", "indicators": ["close"]}])
        rows = {"subject": ["N"] * 3, "report_date": [f"2024-03-04T{hour}:00Z" for hour in (14, 15, 16)], "close": [None, 7, None]}
        with self.warns():
            self.client.put(rows, table="ny", skip_empty=True)
        self.assertEqual(self.closes("ny", "N"), [7])

    def topics(self, key, **view):
        found = self.client.subjects(**view)
        return dict(zip(found["subject"], found["topics"]))[key] or []

    def test_topics_are_added_unless_they_are_replaced(self):
        for rows, replace, want in (
            ([{"topics": "x"}, {"topics": "y"}], False, ["x", "y"]),
            ([{"topics": ["z"]}], False, ["x", "y", "z"]),
            ([{"topics": []}], False, ["x", "y", "z"]),
            ([{"topics": "a"}, {"topics": "b"}], True, ["a", "b"]),
            ([{"topics": []}], True, []),
            ([{"topics": "c", "effective": "2021-01-01"}, {"topics": "d", "effective": "2021-01-01"}], False, ["c", "d"]),
            ([{"topics": "c;e"}], False, ["c", "d", "e"]),
        ):
            with self.subTest(rows), self.warns():
                self.client.put_subjects([{"subject": "T", **row} for row in rows], replace=replace)
                self.assertEqual(self.topics("T"), want)
        self.assertEqual(self.topics("T", at="2020"), ["e"])

    def test_replaced_tags(self):
        for rows, pattern in (
            ([{"tag.j": "x", "effective": "2018-01-01"}, {"tag.k": "y", "effective": "2018-01-01"}], ""),
            ([{"tag.j": "x", "effective": "2018-01-01"}, {"tag.j": "z", "effective": "2019-01-01"}], ""),
            ([{"tag.m": "x"}, {"tags": {"m": "y"}}], "replace each other's tags, such as 'x'"),
        ):
            with self.subTest(rows), self.warns(pattern):
                self.client.put_subjects([{"subject": "U", **row} for row in rows])

    def test_topics_of_put_and_asyncio(self):
        row = {"subject": "V", "report_date": "2024", "assets": 1}
        self.client.put([{**row, "topics": "old"}])
        self.client.put([{**row, "topics": "new"}])

        async def add():
            async with kamaitachi.AsyncClient(self.client.address, token=self.client.token, tls=False) as client:
                await client.put_subjects([{"subject": "V", "topics": "async"}])

        asyncio.run(add())
        self.assertEqual(self.topics("V"), ["async", "new", "old"])
        self.client.put([{**row, "topics": "only"}], replace=True)
        self.assertEqual(self.topics("V"), ["only"])

    def test_members_keep_other_topics(self):
        self.client.put_subjects([{"subject": "M", "topics": "large"}])
        with self.warns():
            self.client.import_file(self.file("科技 $x; 1.csv", "subject,a,b\nM,,\n"), members=True, topic="=tech", ignore=["a", "b"])
        self.assertCountEqual(self.client.subjects("tech")["topics"][0], ["large", "tech"])
        with self.warns():
            self.client.import_file(self.file("topics.csv", "subject,topics\nM,oil\n"), dry_run=False, from_=None)
        self.assertEqual(self.topics("M"), ["large", "oil", "tech"])

    def test_mapping(self):
        prices = self.file("px.csv", "ticker,date,close\nP,2024-03-04,10.5\nP,2024-03-05,\nQ,2024-03-05,3.5\n")
        mapping = self.file("px.ini", self.client.import_file(prices, detect=True))
        self.assertIn("1 skipped", self.client.import_file(prices, map=mapping, table="px", create=True, cadence="day"))
        self.assertEqual(self.closes("px", "P"), [10.5])

    def test_failed_imports(self):
        bad = self.file("bad.csv", "subject,report_date,assets\nA,never,1\n")
        for path, flags, text in ((bad, {}, "never"), (bad, {"membres": True}, "membres"), ("-list", {}, "open -list")):
            with self.assertRaisesRegex(kamaitachi.ImportFailedError, text):
                self.client.import_file(path, **flags)
        self.assertRaisesRegex(TypeError, "not DataFrame", self.client.import_file, pd.DataFrame())
        self.assertRaisesRegex(TypeError, "own node", self.client.import_file, bad, db=self.folder / "other")
        closed = kamaitachi.local(self.folder / "data")
        closed.close()
        self.assertRaises(kamaitachi.ClosedError, closed.import_file, bad)
