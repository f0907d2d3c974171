"""Back-tests with returns, and groups at many dates."""

import asyncio
import pathlib
import tempfile
import unittest

from kamaitachi import AsyncClient, BadRequestError, Client

from .node import Node

PRICES = """subject,report_date,close,x
a,2024-01-31,8,2
a,2024-02-01,10,2
a,2024-02-29,12,2
a,2024-03-01,15,2
a,2024-04-01,30,2
b,2024-01-31,10,1
b,2024-02-01,10,1
b,2024-02-15,5,1
b,2024-02-16,0,1
"""
MONTHS = "2024-01..2024-03"


class Returns(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node().await_ready()
        cls.addClassCleanup(cls.node.stop)
        with tempfile.TemporaryDirectory() as folder:
            file = pathlib.Path(folder, "px.csv")
            file.write_text(PRICES)
            cls.node.command("import", "-table", "px", "-create", str(file))
        cls.node.command("catalog", "set", "-table", "px", "-cadence", "day")
        cls.client = Client(cls.node.native)
        cls.addClassCleanup(cls.client.close)

    def test_both_clients_return_the_tables_of_a_back_test(self):
        options = {"table": "px", "price": "close", "sort": "x", "quantiles": 2, "benchmark": "a", "cost": 0.25, "among": "x > 0"}

        async def awaited():
            async with AsyncClient(self.node.native) as client:
                return await client.backtest("", MONTHS, "at", fresh="1m", **options)

        for result in (self.client.backtest("", MONTHS, "at", fresh="1m", **options), asyncio.run(awaited())):
            self.assertEqual(list(result.periods["return"]), [-0.25, 0.875])
            self.assertEqual(result.summary["series"], ["portfolio", "benchmark", "q1", "q2"])
            self.assertEqual([row["note"] or "" for row in result.holdings], ["", "sold_last", "", "not_bought"])
        own_price = self.client.backtest("x > 1", MONTHS[:-1] + "2", "at", table="px", price="close", delay=0, all_holdings=False)
        self.assertEqual((list(own_price.periods["return"]), len(own_price.holdings)), ([0.5], 0))
        with self.assertRaisesRegex(BadRequestError, "only in output columns"):
            self.client.backtest("ahead(close, 1d) > 0", MONTHS, "at", table="px", price="close")

    def test_a_last_price_of_zero_is_a_loss_on_request(self) -> None:
        for loss, earned in ((False, -0.5), (True, -1)):
            result = self.client.backtest("x = 1", MONTHS, "at", table="px", price="close", zero_is_loss=loss)
            self.assertEqual(result.periods["return"][0], earned)
            self.assertEqual("zero_price" in [notice.code for notice in result.notices], not loss)

    def test_weights_and_trading_days(self) -> None:
        result = self.client.backtest("", MONTHS, "at", table="px", price="close", weight="2 * x - $n", params={"n": 1},
                                      every="trading-day")
        self.assertEqual([row["from"].day for row in result.periods], [31, 1, 15, 29])
        self.assertEqual(list(result.holdings["weight"])[:2], [0.75, 0.25])
        self.assertEqual(list(result.days["equity"]), [1, *result.periods["equity"]])
        with self.assertRaisesRegex(ValueError, "one range"):
            self.client.backtest("", ["2024-01", "2024-02"], "at", table="px", price="close", every="trading-day")

    def test_groups_at_many_dates(self):
        options = {"table": "px", "columns": "next = mean(ahead(close, 1d))", "fresh": "5d"}
        table = self.client.groups("ntile(x, 2)", dates="2024-01..2024-02", **options)
        self.assertEqual([(row["at"].month, row["group"], row["next"]) for row in table], [(1, "1", 10), (1, "2", 10), (2, "1", 15)])
        self.assertEqual(list(table.dates["groups"]), [2, 1])
        with self.assertRaisesRegex(ValueError, "cannot be combined with at"):
            self.client.groups("x", dates=MONTHS, at="2024-01")
