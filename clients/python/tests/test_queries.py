"""On real filings, every query gives what the command line and the JSON endpoints give."""

import datetime as dt
import unittest
from typing import Any, Dict, List

import kamaitachi
from kamaitachi import Client, Table, request

from .node import filings

FIGURES = "operating_revenue,parent_holder_net_profit"
SOME = "us:AAPL,us:MSFT,us:XOM,us:GOOG/GOOGL,us:nobody"


def shown(table: Table) -> List[Dict[str, Any]]:
    """Returns the rows of a table as the command line shows them in JSON."""
    rows = []
    for row in table:
        cells = {name: row[name] for name in table.names if row[name] is not None}
        for name, value in cells.items():
            if isinstance(value, dt.date):
                cells[name] = value.isoformat()
            elif isinstance(value, list):
                cells[name] = ";".join(value)
        rows.append(cells)
    return rows


class Queries(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.node = filings()
        cls.client = Client(cls.node.native)
        cls.addClassCleanup(cls.client.close)

    def same(self, table: Table, *command: str) -> None:
        self.assertGreater(len(table), 0)
        rows = [{name: value for name, value in row.items() if value != ""} for row in self.node.shown(*command)]
        self.assertEqual(shown(table), rows)

    def test_scenario_1_reports_within_a_range(self) -> None:
        table = self.client.period(FIGURES, SOME, start="2015", end="2016-06")
        self.same(table, "query", "period", "-ids", FIGURES, "-subjects", SOME, "-from", "2015", "-to", "2016-06")
        every = self.client.period("1001", ["us:AAPL"], superseded=True)
        self.same(every, "query", "period", "-ids", "1001", "-subjects", "us:AAPL", "-superseded")

    def test_scenario_2_the_newest_reports(self) -> None:
        table = self.client.recent(FIGURES, "us:AAPL", limit=3, report_types="quarter")
        command = ("query", "recent", "-ids", FIGURES, "-subjects", "us:AAPL")
        self.same(table, *command, "-limit", "3", "-report-type", "quarter")
        some = self.client.recent(FIGURES, "us:AAPL", periods=["2015-12-26", dt.date(2016, 3, 26)])
        self.same(some, *command, "-periods", "2015-12-26,2016-03-26")

    def test_scenario_3_a_ranking(self) -> None:
        table = self.client.snapshot(FIGURES, topic="us_listed", field="operating_revenue", offset=20, limit=50)
        command = ("query", "snapshot", "-ids", FIGURES, "-topic", "us_listed")
        self.same(table, *command, "-field", "operating_revenue", "-offset", "20", "-limit", "50")
        self.assertTrue(table.more)

    def test_scenario_4_a_ranking_at_a_date_as_it_was_known(self) -> None:
        at, known = dt.date(2015, 12, 31), "2016-02-15"
        table = self.client.snapshot(FIGURES, topic="us_listed", field="1002", order="asc", at=at, known_at=known, limit=30)
        command = ("query", "snapshot", "-ids", FIGURES, "-topic", "us_listed", "-field", "1002", "-order", "asc", "-limit", "30")
        self.same(table, *command, "-at", str(at), "-known-at", known)
        path, body = "/kamaitachi/api/data/v1/snapshot", {"ids": FIGURES, "topic": "us_listed", "field": "1002", "order": 1}
        answer = self.node.json(path, **body, timestamp=str(at), known_at=known, limit=30)
        want = [(row["subject"]["subject"], row["data"].get("operating_revenue")) for row in answer]
        self.assertEqual([(row["subject"], row["operating_revenue"]) for row in table], want)

    def test_a_screen(self) -> None:
        where = "sq(operating_revenue) > 1e10 and yoy(sq(operating_revenue)) > 5%"
        columns = {"margin": "parent_holder_net_profit / operating_revenue", "report_date": "report_date", "good": "eps_basic > 3"}
        table = self.client.screen(
            where, columns=columns, sort=["margin desc", "subject asc"], topic="us_listed", known_at="2016-11", limit=40
        )
        body = {"universe": {"topic": "us_listed"}, "where": where, "known_at": "2016-11", "limit": 40}
        sort = [{"of": "margin"}, {"of": "subject", "order": "asc"}]
        wanted = [name if name == of else {"as": name, "of": of} for name, of in columns.items()]
        answer = self.node.json("/api/v2/screen", **body, columns=wanted, sort=sort)
        self.assertGreater(len(answer), 10)
        want = [{"subject": row["subject"]["subject"], "name": row["subject"]["name"], **row["data"]} for row in answer]
        self.assertEqual(shown(table), [{k: v for k, v in row.items() if v is not None} for row in want])
        universe = len(self.client.screen(topic="us_listed", known_at="2016-11", limit=None))
        self.assertEqual((table.total, table.about), (len(answer), {"kept": len(answer), "universe": universe}))

    def test_a_screen_at_many_dates(self) -> None:
        where, columns = "assets > 1e12", "assets, report_date"
        table = self.client.screen_at_dates(where, "2015-01..2016-12", "at+30d", columns=columns, sort="assets", limit=5)
        dates = ("-at", "2015-01..2016-12", "-known-at", "at+30d")
        self.same(table, "screen", where, *dates, "-columns", columns, "-sort", "assets", "-limit", "5")
        self.assertEqual(len(table.dates or ()), 24)
        self.assertEqual(sum(min(row["total"], 5) for row in table.dates or ()), len(table))
        one = self.client.screen_at_dates(where, ["2016-06"], dt.date(2016, 3, 31), columns=columns, sort="assets")
        single = self.client.screen(where, at="2016-06", known_at="2016-03-31", columns=columns, sort="assets")
        self.assertEqual([tuple(row)[1:] for row in one], [tuple(row) for row in single])
        with self.assertRaisesRegex(kamaitachi.TooLargeError, "5000"):
            self.client.screen_at_dates(where, ["2016"] * 5001, "latest")

    def test_the_first_of_each_group(self) -> None:
        table = self.client.screen(columns="assets", sort="assets", topic="us_listed", top_per=("category", 2))
        self.assertEqual([row["group"] for row in table], ["stock", "stock"])

    def test_groups(self) -> None:
        columns = "n = count(), typical = median(assets)"
        table = self.client.groups("category", "assets > 1e9", columns=columns, at="2016", known_at="2016")
        self.same(table, "groups", "assets > 1e9", "-by", "category", "-columns", columns, "-at", "2016", "-known-at", "2016")
        self.assertEqual((table["n"][0], table.about["groups"]), (table.total, 1))

    def test_why_a_subject_is_not_in_a_screen(self) -> None:
        where = 'assets > 1e12 and name = "Apple Inc." or yoy(assets) > 90%'
        table = self.client.explain("us:AAPL", where, at="2016")
        rows = [{k: v for k, v in row.items() if v != ""} for row in self.node.shown("explain", "us:AAPL", where, "-at", "2016")]
        self.assertEqual([{k: v for k, v in row.items() if v is not False or k == "value"} for row in shown(table)], rows)
        self.assertEqual(table.about, {"member": 1, "reported": 1, "passes": 0})
        self.assertIn("yoy(assets) > 0.9", [row["expression"] for row in table if row["failed"]])
        self.assertEqual(table.to_pandas().shape, (len(table), 7))

    def test_listings(self) -> None:
        self.same(self.client.catalog(), "query", "tables")
        subjects = self.client.subjects("us_listed", limit=20)
        self.same(subjects, "query", "subjects", "-topic", "us_listed", "-limit", "20")
        self.assertEqual(len(self.client.subjects("us_listed")), 4540)
        self.assertEqual([tuple(row) for row in self.client.values()], [("us_listed", 4540)])
        self.assertEqual(len(self.client.values("tag.concept")), 0)

    def test_subjects_are_searched(self) -> None:
        found = self.client.subjects(q="APPLE")["subject"]
        self.assertEqual(found[0], "us:AAPL")
        self.assertIn("us:DPS", found)  # Snapple
        self.assertEqual(self.client.subjects("us_listed", q="msft", limit=1)["subject"], ["us:MSFT"])
        self.assertEqual(len(self.client.subjects(q="no such company")), 0)
        with self.assertRaises(ValueError):
            self.client.subjects(q="apple", limit=0)

    def test_all_reports_of_one_and_of_all_subjects(self) -> None:
        one = self.client.get("us:AAPL")
        every = self.client.search(end=dt.date(2016, 12, 31))
        self.assertEqual(len(set(every["subject"])), every.total)
        self.assertGreater(every.total or 0, 4000)  # which takes several requests
        apple = [row for row in every if row["subject"] == "us:AAPL"]
        self.assertEqual(apple, [row for row in one if row["report_date"] <= dt.date(2016, 12, 31)])
        self.assertEqual(len(self.client.search("us:nobody")), 0)

    def test_a_pipeline_answers_in_order(self) -> None:
        asked = [request.snapshot("assets", topic="us_listed", offset=n, limit=1) for n in range(200)]
        found = [table[0]["subject"] for table in self.client.pipeline(asked)]
        self.assertEqual(found, self.client.snapshot("assets", topic="us_listed", limit=200)["subject"])

    def test_a_pipeline_asks_for_no_more_than_the_node_can_do(self) -> None:
        growth = [f"yoy(ttm(operating_revenue)) > {n / 100}" for n in range(100)]  # together some seconds of work
        found = [table.total for table in self.client.pipeline(request.screen(where, topic="us_listed") for where in growth)]
        self.assertEqual(found, sorted(found, reverse=True))
        self.assertEqual(found[50], self.client.screen(growth[50], topic="us_listed").total)

    def test_errors_have_classes_and_say_what_was_wrong(self) -> None:
        with self.assertRaisesRegex(kamaitachi.UnknownIndicatorError, "^SNAPSHOT at .*revenu"):
            self.client.snapshot("revenu", topic="us_listed")
        with self.assertRaisesRegex(kamaitachi.NotFoundError, "nowhere") as caught:
            self.client.snapshot("assets", topic="nowhere")
        self.assertEqual((caught.exception.code, caught.exception.uncertain), (3, False))
        with self.assertRaisesRegex(kamaitachi.UnknownIndicatorError, "column 1") as caught:
            self.client.screen("asets > 1")
        self.assertIsInstance(caught.exception, kamaitachi.BadRequestError)
        with self.assertRaises(kamaitachi.BadRequestError) as caught:
            self.client.screen("assets >")
        self.assertNotIsInstance(caught.exception, kamaitachi.UnknownIndicatorError)
        for wrong in ({"order": "up"}, {"at": "31.12.2015"}, {"at": 20151231}, {"subjects": "a", "tag": "concept"}):
            with self.subTest(wrong), self.assertRaises(ValueError):
                self.client.snapshot("assets", topic="us_listed", **wrong)
        with self.assertRaisesRegex(TypeError, "is not an expression"):
            self.client.screen("assets > 1", columns=[("a", "assets")])  # type: ignore[list-item]

    def test_an_empty_list_selects_no_subject(self):
        c = self.client
        found = [c.search([]), c.screen("assets > 1", subjects=[]), c.snapshot("assets", subjects=[]), c.period("assets", []), c.recent("assets", [])]
        found += [c.screen("assets > 1", report_types=[]), c.period("assets", "us:AAPL", report_types=[]), c.recent("assets", "us:AAPL", periods=[])]
        self.assertTrue(len(c.recent("assets", "us:AAPL")))
        self.assertEqual([len(table) for table in found], [0] * len(found))
        with self.assertRaisesRegex(ValueError, "subjects is empty"):
            c.save_screen("none", "assets > 1", subjects=[])
        with self.assertRaisesRegex(ValueError, "report_types is empty"):
            c.remove("reports", table=1, start="2015", report_types=[], dry_run=True)
