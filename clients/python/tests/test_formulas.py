"""Formulas, saved screens and the texts of indicators are written, listed and used."""

import asyncio
import unittest

import kamaitachi
from kamaitachi import AsyncClient, Client

from .node import filings


class Definitions(unittest.TestCase):
    def setUp(self):
        self.client = Client(filings().native)
        self.addCleanup(self.client.close)
        self.client.put_tables([{"name": "defined", "indicators": [{"id": "a", "title": "A"}, "b"]}])
        self.addCleanup(self.client.remove, "table", table="defined")
        rows = {"subject": ["us:IBM", "us:AAPL"] * 2, "report_date": ["2022", "2022", "2023", "2023"], "a": [1, 2, 6, 4], "b": [2] * 4}
        self.client.put(rows, table="defined")

    def listed(self):
        return [tuple(row)[1:] for row in self.client.formulas() if row["table"] == "defined"]

    def test_a_formula_is_defined_redefined_and_deleted(self):
        self.client.define("ratio", "a + b", table="defined", title="Ratio", format="0.0%")
        self.client.define("ratio", "a / b", table="defined", unit="x")
        self.assertEqual(self.listed(), [("ratio", "a / b", "Ratio", "x", "0.0%", None)])
        self.assertEqual([row["ratio"] for row in self.client.screen(table="defined", columns="ratio", sort="ratio")], [3, 2])
        with self.assertRaisesRegex(kamaitachi.BadRequestError, "display format"):
            self.client.define("ratio", "a", table="defined", format="{:.2f}")
        with self.assertRaisesRegex(kamaitachi.NotFoundError, "definde"):
            self.client.define("ratio", "a", table="definde")
        self.client.delete_formulas("ratio", table="defined")
        self.assertEqual(self.listed(), [])

    def test_fresh_is_kept_until_it_is_cleared(self):
        def total():
            return self.client.screen(table="defined", columns="total", at="2024", known_at="latest", fresh="0d")[0]["total"]

        self.client.put({"subject": ["us:IBM"], "report_date": ["2024"], "a": [7]}, table="defined")
        self.client.define("total", "sum(b)", table="defined", fresh="6m")
        self.client.define("total", "sum(a)", table="defined")
        self.assertEqual((total(), self.listed()[0][-1]), (7, "6m"))
        self.client.define("total", "sum(a)", table="defined", fresh="")
        self.assertEqual((total(), len(self.listed()[0])), (11, 6))

    def test_a_title_changes_only_on_request(self):
        def write(**more):
            self.client.put_tables([{"name": "defined", "indicators": [{"id": "a", "title": "New", **more}]}])
            return next(row["title"] for row in self.client.catalog() if row["name"] == "defined")

        with self.assertWarnsRegex(UserWarning, "keeps its title"):
            self.assertEqual(write(), "A")
        self.assertEqual(write(update=True), "New")

    def test_a_saved_screen_runs_by_name(self):
        def values(**overrides):
            return [row["a"] for row in self.client.run_saved("top", **overrides)]

        self.client.save_screen("top", "a > 0", table="defined", columns="a", sort="a", limit=1, known_at="latest")
        self.assertIn(("top", "defined", None, "a > 0", "a", "a desc"), [tuple(row)[:6] for row in self.client.saved_screens()])
        self.assertEqual((values(), values(at="2022", limit=-1), values(offset=1)), ([6], [2, 1], [4]))
        self.assertEqual(values(dates=["2022", "2023"]), [2, 6])
        earned = self.client.saved_returns("top", dates=["2022", "2023"], price="a", delay=0)
        self.assertEqual(earned.summary[0]["total_return"], 1)
        self.assertEqual(self.client.explain_saved("top", "us:IBM")[0]["expression"], "a > 0")
        with self.assertRaisesRegex(kamaitachi.BadRequestError, "nothing"):
            self.client.save_screen("top", "nothing > 0", table="defined")
        self.client.delete_screen("top")
        with self.assertRaisesRegex(kamaitachi.NotFoundError, "top"):
            values()

    def test_an_unknown_column_has_its_own_error(self) -> None:
        self.client.save_screen("some", table="defined", columns="a")
        self.addCleanup(self.client.delete_screen, "some")
        with self.assertRaisesRegex(kamaitachi.UnknownIndicatorError, "clsoe"):
            self.client.define("q", "clsoe + 1", table="defined")
        with self.assertRaisesRegex(kamaitachi.UnknownIndicatorError, "clsoe"):
            self.client.save_screen("wrong", "clsoe > 1", table="defined")
        with self.assertRaisesRegex(kamaitachi.UnknownIndicatorError, "zz"):
            self.client.run_saved("some", select="zz")
        with self.assertRaises(kamaitachi.BadRequestError) as caught:
            self.client.define("q", "a +", table="defined")
        self.assertNotIsInstance(caught.exception, kamaitachi.UnknownIndicatorError)

    def test_an_error_names_the_call_that_failed(self) -> None:
        with self.assertRaisesRegex(kamaitachi.BadRequestError, "^SCREEN_AT_DATES at "):
            self.client.screen_at_dates("a >", ["2022", "2023"], table="defined")
        with self.assertRaisesRegex(kamaitachi.BadRequestError, "^BACKTEST at "):
            self.client.backtest("a >", ["2022", "2023"], price="a", table="defined")

    def test_the_async_client_does_the_same(self):
        async def run():
            async with AsyncClient(filings().native) as client:
                await client.define("twice", "2 * a", table="defined")
                dates = ["2022", "2023"]
                await client.save_screen("top", table="defined", columns="a", sort="a asc", limit=1, dates=dates, known_at="latest")
                return [row["a"] for row in await client.run_saved("top")]

        self.assertEqual(asyncio.run(run()), [1, 4])
        self.assertEqual(self.listed()[0][:2], ("twice", "2 * a"))
