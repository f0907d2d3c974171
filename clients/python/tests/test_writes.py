"""What is written is read again, from every form of rows."""

import datetime as dt
import unittest
import warnings
from contextlib import closing
from typing import Any

import pandas as pd

import kamaitachi
from kamaitachi import Client, _writes

from .node import filings

HEADS = ["subject", "report_date", "report_type", "declare_date", "period", "year"]


class Writes(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.client = Client(filings().native)
        cls.addClassCleanup(cls.client.close)

    def table(self, *indicators: str) -> str:
        """Creates a table for one test, and returns its name."""
        name = self.id().rpartition(".")[2]
        self.client.put_tables([{"name": name, "default_report_type": "y", "indicators": indicators}])
        self.addCleanup(self.client.remove, "table", table=name)
        return name

    def test_a_frame_of_all_filings_is_read_as_it_was_written(self) -> None:
        found = self.client.search().to_pandas().dropna(axis=1, how="all")
        table = self.table(*(name for name in found if name not in HEADS))
        index = self.client.put(found, table=table)
        again = self.client.with_options(at_least=index).search(table=table)
        pd.testing.assert_frame_equal(again.to_pandas(), found)
        self.assertGreater(self.client.put(again, table=table), again.applied)

    def test_rows_come_in_many_forms(self) -> None:
        table = self.table("a", "b")
        rows = [{"subject": "x", "report_date": "2020Q4", "a": 1, "b": None}, {"subject": "y", "report_date": "2020", "b": 2.5}]
        columns = {"subject": ["x", "y"], "report_date": [dt.date(2020, 12, 31)] * 2, "a": [1, float("nan")], "b": [None, 2.5]}
        frame = pd.DataFrame(columns)
        frame["report_date"] = pd.to_datetime(frame.report_date)
        frame["a"] = frame.a.astype("Int64")
        for form in (rows, iter(rows), columns, frame, frame.set_index(["subject", "report_date"])):
            self.client.remove("reports", table=table, all=True)
            self.client.put(form, table=table)
            found = self.client.snapshot("a,b", subjects="x,y", table=table, field="subject", order="asc")
            want = [("x", dt.date(2020, 12, 31), 1.0, None), ("y", dt.date(2020, 12, 31), None, 2.5)]
            self.assertEqual([(r["subject"], r["report_date"], r["a"], r["b"]) for r in found], want)
        self.client.remove("subjects", subjects="x,y")

    def test_a_report_keeps_columns_that_are_not_written_unless_it_is_replaced(self) -> None:
        table = self.table("a", "b")
        report = {"subject": "x", "report_date": "2020"}
        self.client.put([{**report, "a": 1, "b": 2, "period": "FY"}], table=table)
        self.client.put([{**report, "a": 3}], table=table)
        self.assertEqual(tuple(self.client.recent("a,b", "x", table=table)[0])[-4:], ("FY", 2020, 3.0, 2.0))
        self.client.put([{**report, "a": 4}], table=table, replace=True)
        self.assertEqual(tuple(self.client.recent("a,b", "x", table=table)[0])[-2:], (4.0, None))
        self.client.remove("subjects", subjects="x")

    def test_subjects_are_joined(self) -> None:
        self.client.put([{"subject": "j:1", "report_date": "2020", "assets": 5}, {"subject": "j:2", "report_date": "2021", "assets": 6}])
        with self.assertRaisesRegex(Exception, "option join"):
            self.client.rename("j:1", "j:2")
        self.assertEqual(self.client.rename("j:1", "j:2", join=True, dry_run=True).reports, 1)
        self.assertEqual(self.client.rename("j:1", "j:2", join=True).reports, 1)
        self.assertEqual(self.client.remove("subjects", subjects=["j:1", "j:2"]).reports, 2)

    def test_a_former_key_finds_its_subject_until_it_is_reused(self) -> None:
        client, row = self.client, {"subject": "k:old", "report_date": "2020", "assets": 5}
        client.put([row])
        self.addCleanup(client.remove, "subjects", subjects=["k:old", "k:new"])
        with closing(client.watch(columns="assets", subjects="k:old")) as watch:
            self.assertEqual(next(watch).page.renamed, {})
            client.rename("k:old", "k:new")
            self.assertEqual(next(watch).page.renamed, {"k:old": "k:new"})
            client.put([{**row, "subject": "k:new", "assets": 6}])
            page = next(watch).page
            self.assertEqual((page["assets"][0], page.renamed), (6, {"k:old": "k:new"}))
        panel = client.panel("assets", subjects="k:old", start="2020", end="2020")
        for table in (client.recent("assets", "k:old"), client.screen(columns="assets", subjects="k:old"), panel):
            self.assertEqual((table["subject"][0], table.renamed), ("k:new", {"k:old": "k:new"}))
        with self.assertRaisesRegex(kamaitachi.BadRequestError, 'renamed to "k:new"'):
            client.put([row])
        client.put_subjects([{"subject": "k:old"}], reuse_keys=True)
        client.put([row])
        self.assertEqual(client.recent("assets", "k:old").renamed, {})

    def test_subjects_are_created_changed_renamed_and_removed(self) -> None:
        write: Any = self.client.put_subjects
        write([{"subject": "t:1", "name": "上证", "topics": ["pool"], "tags": {"concept": ["ai", "robots"]}, "fiscal_year_end": 6}])
        write([{"subject": "t:1", "tag.region": "north", "listing_date": dt.date(2001, 2, 3)}])
        row = dict(self.client.subjects("pool")[0])
        self.assertEqual((row["name"], row["listing_date"], row["fiscal_year_end"]), ("上证", "2001-02-03", 6))
        self.assertEqual((row["tag.concept"], row["tag.region"]), (["ai", "robots"], ["north"]))
        self.assertEqual(len(self.client.subjects("pool", tags={"concept": "ai"})), 1)
        self.assertEqual(self.client.values("tag.concept")["value"], ["ai", "robots"])
        self.client.put([{"subject": "t:1", "report_date": "2020", "assets": 5}])
        selected = self.client.snapshot("assets", topic="pool", tag="concept", keyword="robot")
        self.assertEqual(selected["assets"][0], 5)
        self.assertEqual(len(self.client.snapshot("assets", topic="pool", tag="concept", keyword="robot", exact=True)), 0)
        self.assertEqual(self.client.select_period("assets", "pool", "concept")["report_date"], [dt.date(2020, 12, 31)])
        write([{"subject": "t:1", "topics": [], "effective": "2021"}])
        self.assertEqual(len(self.client.subjects("pool", at="2020")), 1)
        self.assertEqual(len(self.client.subjects("pool")), 0)
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            write([{"subject": "t:1", "topics": ["pool"]}])
        self.assertIn("t:1", str(caught[0].message))
        self.assertEqual(self.client.rename("t:1", "t:2").reports, 1)
        self.assertEqual(self.client.remove("subjects", subjects="t:2", dry_run=True).values, 1)
        self.assertEqual(self.client.remove("subjects", subjects="t:2").subjects, 1)

    def test_what_cannot_be_written_is_named(self) -> None:
        put: Any = self.client.put
        for rows, says in (
            ([{"subject": "x"}], "no column 'report_date'"),
            ([{"subject": "x", "report_date": None}], "row 0: report_date is missing"),
            ([{"subject": "x", "report_date": "2020"}, {"subject": "x", "report_date": "soon"}], "row 1: 'soon' is not a time"),
            ([{"subject": "x", "report_date": "2020", "assets": "many"}], "row 0: .*many"),
            ({"subject": ["x"], "report_date": []}, "different lengths"),
            ([{"subject": "x", "report_date": "2020", "year": 1 << 40}], "row 0: .*out of range"),
        ):
            with self.subTest(says), self.assertRaisesRegex(ValueError, says):
                put(rows)
        for rows in ("nonsense", 5, [1, 2]):
            with self.subTest(rows), self.assertRaisesRegex(TypeError, "is not a row"):
                put(rows)
        self.assertEqual((put([]), put(pd.DataFrame())), (0, 0))
        with self.assertRaisesRegex(TypeError, "row 0: column 'subject': 7 is not a string"):
            put([{"subject": 7, "report_date": "2020"}])
        with self.assertRaises(kamaitachi.UnknownIndicatorError):
            put([{"subject": "x", "report_date": "2020", "asets": 1}])
        with self.assertRaisesRegex(ValueError, "no column 'nam'"):
            self.client.put_subjects([{"subject": "x", "nam": "y"}])
        with self.assertRaisesRegex(ValueError, "Table has no field colour"):
            self.client.put_tables([{"name": "x", "colour": "red"}])

    def test_nothing_is_removed_by_an_oversight(self) -> None:
        for wrong in ({}, {"subjects": []}, {"subjects": ""}):
            with self.subTest(wrong), self.assertRaises(ValueError):
                self.client.remove("reports", table=1, **wrong)
        with self.assertRaises(ValueError):
            self.client.remove("everything")

    def test_parts_shrink_to_what_the_node_takes_and_an_error_says_how_far_they_got(self) -> None:
        parts = _writes._in_parts([_writes.Packed(b"x")] * 4, lambda part: part)  # type: ignore[arg-type, return-value]
        self.assertEqual(len(next(parts)), 4)
        too_large = kamaitachi.TooLargeError("1000 bytes")
        too_large.unsent = True
        self.assertEqual(len(parts.throw(too_large)), 2)
        self.assertEqual(len(parts.send(1)), 2)
        with self.assertRaisesRegex(kamaitachi.DiskFullError, "the first 2 of 4 rows are written"):
            parts.throw(kamaitachi.DiskFullError("full"))
