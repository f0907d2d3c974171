"""A column without a name is named after its expression."""

import unittest

from kamaitachi import Client

from .node import filings

SCOPE = {"subjects": "us:AAPL, us:MSFT", "report_types": "annual"}


class Unnamed(unittest.TestCase):
    def test_unnamed_columns_equal_named_ones(self):
        with Client(filings().native) as client:
            for n in (2, 3):  # a compiled program must not keep its constants
                texts = [f"operating_revenue / {n}", "operating_revenue", "rank(assets) + $p", "operating_revenue > 2e10", "7"]
                options = {**SCOPE, "params": {"p": n}, "where": "last > 5", "among": "last > 6"}
                last = ["last = assets * 4"]
                named = [f"c{i} = {text}" for i, text in enumerate(texts)]
                for ask, more in ((client.screen, {"at": "2016"}), (client.panel, {"dates": "2016-11..2016-12"})):
                    got, want = (ask(columns=columns + last, **options, **more) for columns in (texts, named))
                    self.assertEqual((got.names[2:-1], list(got)), (texts, list(want)))
                    self.assertEqual(got[0][texts[0]], 215_639_000_000 / n)
            self.assertEqual(client.groups(by="category", columns="count() * 2", at="2016", **SCOPE)[0]["count() * 2"], 4)
