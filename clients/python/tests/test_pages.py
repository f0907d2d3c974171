"""Results that are longer than one response."""

import asyncio
import datetime as dt
import unittest
from pathlib import Path

import kamaitachi
from kamaitachi import request

from .node import Node

CROWD = 10_050
KEYS = [f"c:{i:05}" for i in range(CROWD)]
RANKED = {"field": "1001", "order": "asc"}
YEARS = [dt.date(2022, 12, 31), dt.date(2023, 12, 31)]


class Interrupted(kamaitachi.Client):
    """A client that writes before some of its requests for a later page."""

    writes = attempts = 0
    has_cursors = False

    def _send(self, asked, patience):
        if asked.operation == "PAGE" and not self.has_cursors:
            raise kamaitachi.TooLargeError("the result is too large for a cursor")
        if asked.fields.get("offset") or asked.fields.get("after") or asked.fields.get("cursor"):
            self.attempts += 1
            if self.attempts <= self.writes:
                self.put([{"subject": "other", "report_date": "2020-12-31", "1001": self.attempts}], table=1)
        return super()._send(asked, patience)


class Pages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node().await_ready()
        cls.addClassCleanup(cls.node.stop)
        lines = ["subject,report_date,topics,tag.own,1001"]
        lines += [f"{key},{day},crowd,t{i:05},{i}" for i, key in enumerate(KEYS) for day in YEARS]
        lines += [f"long,{2020 - i}-12-31,,,{i}" for i in range(1001)]
        path = Path(cls.node.dir, "crowd.csv")
        path.write_text("\n".join(lines))
        cls.node.command("import", str(path))
        cls.node.command("catalog", "set", "-overdue", "never")  # "long" has a report each year, and the crowd ends in 2023
        cls.client = kamaitachi.Client(cls.node.native, timeout=60)
        cls.addClassCleanup(cls.client.close)

    def test_a_screen_has_all_rows(self):
        table = self.client.screen(topic="crowd", columns="v = `1001`", limit=None)
        self.assertEqual((table["subject"], list(table["v"])), (KEYS, list(range(CROWD))))
        self.assertEqual((table.total, table.about["kept"], table.more), (CROWD, CROWD, False))

    def test_a_limit_may_exceed_one_page(self):
        table = self.client.screen(topic="crowd", offset=7, limit=10_020)
        self.assertEqual((table["subject"], table.more), (KEYS[7:10_027], True))
        self.assertTrue(self.client.screen(topic="crowd").more)

    def test_named_subjects_all_come_back(self):
        for named in (KEYS[:25], KEYS):
            self.assertEqual(self.client.screen(subjects=named)["subject"], named)
            self.assertEqual(self.client.snapshot("1001", subjects=named, **RANKED)["subject"], named)
        self.assertEqual(len(self.client.screen(subjects=KEYS[:25], limit=3)), 3)
        self.assertEqual(len(next(self.client.watch(subjects=KEYS[:25])).page), 25)

    def test_a_watch_of_too_many_rows_is_rejected(self):
        with self.assertRaisesRegex(kamaitachi.BadRequestError, "more than the maximum"):
            next(self.client.watch(topic="crowd", limit=None))

    def test_rankings_have_all_rows(self):
        self.assertEqual(self.client.snapshot("1001", topic="crowd", limit=None, **RANKED)["subject"], KEYS)
        table = self.client.select_period("1001", "crowd", "own", limit=None, **RANKED)
        self.assertEqual((table["subject"], list(table["1001"])), (KEYS * 2, list(range(CROWD)) * 2))
        self.assertEqual(table["report_date"], [day for day in reversed(YEARS) for _ in KEYS])

    def test_a_screen_at_dates_has_all_rows_of_each_date(self):
        table = self.client.screen_at_dates("", ["2023", "2021", "2022"], "latest", topic="crowd", limit=None)
        self.assertEqual((table["subject"], table["at"]), (KEYS * 2, [day for day in reversed(YEARS) for _ in KEYS]))
        self.assertEqual(table.dates["total"], [CROWD, 0, CROWD])

    def test_groups_and_listings_have_all_rows(self):
        tags = [f"t{i:05}" for i in range(CROWD)]
        self.assertEqual(self.client.groups('tag("own")', topic="crowd", limit=None)["group"], tags)
        self.assertEqual(self.client.values("tag.own")["value"], tags)
        self.assertEqual(self.client.subjects("crowd", limit=10_001)["subject"], KEYS[:10_001])

    def test_recent_has_all_reports(self):
        self.assertEqual(list(self.client.recent("1001", "long", limit=None)["1001"]), list(range(1001)))

    def test_pipelines_and_the_async_client_have_all_rows(self):
        asked = request.screen(topic="crowd", limit=None)

        async def fetch():
            async with kamaitachi.AsyncClient(self.node.native, timeout=60) as client:
                return [await client.screen(topic="crowd", limit=None), *await client.pipeline([asked])]

        for table in [*self.client.pipeline([asked]), *asyncio.run(fetch())]:
            self.assertEqual(table["subject"], KEYS)

    def test_a_cursor_outlasts_steady_writes(self):
        with Interrupted(self.node.native, timeout=60) as client:
            client.writes, client.has_cursors = 100, True
            self.assertEqual(client.screen(topic="crowd", limit=-1)["subject"], KEYS)
            self.assertEqual(client.snapshot("1001", topic="crowd", limit=-1, **RANKED)["subject"], KEYS)
            self.assertEqual(len(client.values("tag.own")), CROWD)
            self.assertGreaterEqual(client.attempts, 3)

    def test_parameters_are_values(self):
        where = "subject in $keys and report_date = $day"
        params = {"keys": {KEYS[0], KEYS[1], 'x" or subject != "x'}, "day": YEARS[1]}
        self.assertEqual(self.client.screen(where, params=params)["subject"], KEYS[:2])
        self.client.save_screen("some", where, params=params)
        self.assertEqual(self.client.run_saved("some", params={"keys": KEYS[:3]}, sort="subject desc")["subject"], KEYS[2::-1])
        self.assertEqual(len(self.client.run_saved("some", subjects=[])), 0)
        self.assertEqual(next(self.client.watch_saved("some", params={"keys": KEYS[5:6]})).page["subject"], KEYS[5:6])
        with self.assertRaisesRegex(kamaitachi.BadRequestError, "no expression uses"):
            self.client.groups("status", params={"max": 1})

    def test_a_fetch_starts_over_three_times(self):
        with Interrupted(self.node.native, timeout=60) as client:
            client.writes = 3
            self.assertEqual(client.screen(topic="crowd", limit=None)["subject"], KEYS)
            self.assertEqual(client.attempts, 4)

    def test_a_fetch_fails_if_the_data_keep_changing(self):
        for fetch in (lambda c: c.screen(limit=None), lambda c: c.values("tag.own"), lambda c: c.search()):
            with Interrupted(self.node.native, timeout=60) as client:
                client.writes = 4
                with self.assertRaisesRegex(kamaitachi.DataChangedError, "each of 4 attempts"):
                    fetch(client)
                self.assertEqual(client.attempts, 4)
