"""put stores what the frames of pandas, Arrow and Polars hold. make python-frames installs the last two."""

import asyncio
import datetime as dt
import unittest
from decimal import Decimal

import kamaitachi
import numpy as np
import pandas as pd
from kamaitachi import AsyncClient, Client, _writes

from .node import Node

try:
    import polars as pl
    import pyarrow as pa
except ImportError:
    pa = pl = None

needs_frames = unittest.skipUnless(pa, "needs pyarrow and polars")
HEAD = {"subject": ["a", "b"], "report_date": ["2023", "2023"]}
DAYS = [dt.date(2024, 1, 4), dt.date(2024, 1, 5)]


class Frames(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node().await_ready()
        cls.addClassCleanup(cls.node.stop)
        cls.client = Client(cls.node.native, timeout=60)
        cls.addClassCleanup(cls.client.close)

    def setUp(self):
        self.table = self.id().rpartition(".")[2]
        self.client.remove("subjects", subjects="a,b")

    def stored(self, rows):
        """Returns the reports that the rows alone leave in the table."""
        self.client.remove("subjects", subjects="a,b")
        self.client.put(rows, table=self.table, create=True)
        return self.client.search(table=self.table)

    def test_an_unnamed_index_is_no_indicator(self):
        frame = pd.DataFrame({**HEAD, "v": [1, 2]}, index=[7, 3])
        forms = [{**HEAD, "v": [1, 2], "__index_level_0__": [7, 3]}] + ([pa.Table.from_pandas(frame)] if pa else [])
        for rows in forms:
            columns = self.stored(rows).columns
            self.assertEqual(list(columns["v"]), [1, 2])
            self.assertNotIn("__index_level_0__", columns)

    def check_values(self, frame, **want):
        found = self.stored(frame)
        self.assertEqual({name: [row[name] for row in found] for name in want}, want)

    def subjects(self, column, **when):
        return self.client.subjects(**when)[column]

    def test_nullable_and_narrow_numbers(self):
        cases = (
            (pd.array([0.1, None], "Float64"), 0.1),
            (pd.array([0.1, None], "Float32"), 0.1),
            (np.array([324508.9, np.nan], "float32"), 324508.9),
            (pd.Categorical(np.array([0.5, np.nan], "float32")), 0.5),
            (pd.arrays.SparseArray(np.array([0.1, np.nan], "float32")), 0.1),
            (np.ma.array([2.5, 7], mask=[False, True]), 2.5),
            (pd.array([7, None], "Int64"), 7),
            (pd.array([False, None], "boolean"), 0),
            (pd.array(["1.5", None], "string"), 1.5),
            ([Decimal("0.1"), Decimal("NaN")], 0.1),
            ([np.int8(3), pd.NA], 3),
            ([1, pd.NaT], 1),
        )
        for n, (values, want) in enumerate(cases):
            for form in (dict, pd.DataFrame):
                with self.subTest(case=n, form=form):
                    self.check_values(form({**HEAD, "v": values}), v=[want, None])
        self.check_values({**HEAD, "v": [np.float32(0.1), np.finfo("float32").max]}, v=[0.1, 3.4028235e38])

    def test_labels_with_gaps(self):
        frame = pd.DataFrame({**HEAD, "year": [2024, np.nan], "period": pd.array(["FY", None], "string"), "v": [1, 2]})
        frame = frame.astype({"subject": "category"}).assign(declare_date=pd.to_datetime(["2024-01-04", None]))
        for form in (frame, frame.convert_dtypes(), frame.convert_dtypes().to_dict("records"), frame.set_index("subject", drop=False)):
            self.check_values(form, year=[2024, 2023], period=["FY", None], declare_date=[DAYS[0], None])

    def test_years_and_days_as_numbers(self):
        ends = [dt.date(2022, 12, 31), dt.date(2023, 12, 31)]
        for dates in ([2022, 2023], [2022.0, 2023.0], [20221231, 20231231]):
            for declared in ([20240104, np.nan], ["2024-01-04", ""]):
                frame = pd.DataFrame({**HEAD, "report_date": dates, "declare_date": declared})
                self.check_values(frame, report_date=ends, declare_date=[DAYS[0], None])

    def test_periods_end_on_their_last_day(self):
        quarters = pd.period_range("2023Q4", periods=2, freq="Q-MAR")
        frame = pd.DataFrame({"subject": ["a", "b"], "v": [1, 2]}, index=quarters.rename("report_date"))
        ends = [dt.date(2023, 3, 31), dt.date(2023, 6, 30)]
        self.check_values(frame, report_date=ends)
        self.check_values({**HEAD, "report_date": np.array(["2023-03", "2023-06"], "datetime64[M]")}, report_date=ends)
        if pa:
            table = pa.Table.from_pandas(frame.reset_index())
            self.check_values(table, report_date=ends)
            self.check_values(table.to_pandas(types_mapper=pd.ArrowDtype), report_date=ends)

    def test_equal_times_that_are_different_dates(self):
        month_and_day = [np.datetime64("2023-03"), np.datetime64("2023-03-01")]
        self.check_values({**HEAD, "report_date": month_and_day}, report_date=[dt.date(2023, 3, 31), dt.date(2023, 3, 1)])
        midnight = pd.Timestamp("2024-01-04", tz="Asia/Tokyo")
        found = self.stored({**HEAD, "report_date": [midnight, midnight.tz_convert("UTC")]})
        self.assertEqual([f"{time:%d %H}" for time in found["report_date"]], ["04 00", "03 15"])

    def test_a_zoned_midnight_finds_the_report_that_it_wrote(self):
        for zone in ("Asia/Tokyo", "America/New_York", "UTC"):
            days = pd.date_range("2024-01-04", periods=2, tz=zone)
            frame = pd.DataFrame({"subject": "a", "report_date": days, "declare_date": days, "v": [100, 107]})
            self.check_values(frame, report_date=DAYS, declare_date=DAYS)
            for day, value in zip(days, frame.v):
                with self.subTest(day):
                    for when in ({"at": day}, {"known_at": day}):
                        self.assertEqual(list(self.client.snapshot("v", subjects="a", table=self.table, **when)["v"]), [value])
                    self.assertEqual(list(self.client.period("v", "a", start=day, end=day, table=self.table)["v"]), [value])
                    self.assertEqual(list(self.client.recent("v", "a", periods=[day], table=self.table)["v"]), [value])

    def test_attributes_are_written(self):
        attributes = {"name": ["Alfa", ""], "category": ["fund", None], "fiscal_year_end": [6, np.nan], "topics": ["x; y", None]}
        listed = pd.to_datetime(["2001-02-03", None]).tz_localize("Asia/Tokyo")
        self.stored(pd.DataFrame({**HEAD, **attributes, "listing_date": listed, "tag.k": ["p;q", None]}))
        self.assertEqual(self.subjects("name"), ["Alfa", "b"])
        found = self.client.subjects()[0]
        want = {"category": "fund", "fiscal_year_end": 6, "topics": ["x", "y"], "listing_date": "2001-02-03", "tag.k": ["p", "q"]}
        self.assertEqual({name: found[name] for name in want}, want)

    def test_effective_is_the_first_day_and_alone_changes_nothing(self):
        rows = {"subject": ["a"] * 3, "report_date": ["2021"] * 3, "name": ["Old", "New", None], "effective": [None, "2022", "2022"]}
        with self.assertWarnsRegex(UserWarning, "dated version"):
            self.stored(rows)
        self.assertEqual([self.subjects("name", at=day) for day in ("2021-12-31", "2022-01-01")], [["Old"], ["New"]])

    def test_arrays_of_tags(self):
        for array in (list, tuple, set, np.array, pd.Series, *([pa.array, pl.Series] if pa else [])):
            row = {"subject": "a", "topics": array(["x", "y"]), "tag.k": array(["p", "q"]), "tags": {"m": array(["r", "s"])}}
            for write in (self.client.put_subjects, lambda rows: self.stored([{**rows[0], "report_date": "2023"}])):
                with self.subTest(array):
                    self.client.remove("subjects", subjects="a")
                    write([row])
                    found = [sorted(self.subjects(name)[0]) for name in ("topics", "tag.k", "tag.m")]
                    self.assertEqual(found, [["x", "y"], ["p", "q"], ["r", "s"]])
        self.client.put_subjects([{"subject": "a", "topics": pd.NA, "tag.k": np.array([]), "tags": {"m": None}}])
        self.assertEqual(self.client.subjects().names[-2:], ["topics", "tag.m"])
        self.assertEqual(sorted(self.subjects("topics")[0]), ["x", "y"])

    def test_tags_may_be_an_indicator(self):
        self.check_values({**HEAD, "tags": [3, None]}, tags=[3, None])

    def test_create_adds_only_what_is_missing(self):
        indicators = [{"id": "v", "code": "1001", "kind": "flow"}, "gone"]
        self.client.put_tables([{"name": self.table, "default_report_type": "y", "indicators": indicators}])
        self.client.remove("indicator", table=self.table, indicator="gone")
        number = next(row["table"] for row in self.client.catalog() if row["name"] == self.table)
        self.client.put({**HEAD, "1001": [1, 2], "w": [3, 4], "name": ["A", "B"]}, table=number, create=True)
        catalog = [(row["id"], row["kind"]) for row in self.client.catalog() if row["name"] == self.table]
        self.assertEqual(catalog, [("v", "flow"), ("w", None)])
        self.assertEqual([(r["report_type"], r["v"], r["w"]) for r in self.client.search(table=self.table)], [("y", 1, 3), ("y", 2, 4)])
        with self.assertRaisesRegex(kamaitachi.BadRequestError, "gone"):
            self.client.put({**HEAD, "gone": [1, 2]}, table=self.table, create=True)
        with self.assertRaisesRegex(ValueError, "no table number 999"):
            self.client.put(HEAD, table=999, create=True)
        self.client.put({**HEAD, "in_default": [1, 2]}, create=True)
        self.assertEqual(list(self.client.search(table=1)["in_default"]), [1, 2])

    def test_async_client(self):
        async def put():
            async with AsyncClient(self.node.native, timeout=60) as client:
                return await client.put({**HEAD, "name": ["A", "B"], "v": pd.array([1, None], "Float64")}, table=self.table, create=True)

        index = asyncio.run(put())
        found = self.client.search(table=self.table)
        self.assertEqual((self.subjects("name"), [row["v"] for row in found], found.applied), (["A", "B"], [1, None], index))

    def test_invalid_rows_leave_nothing_behind(self):
        for rows, message in (
            ({**HEAD, "year": [2023, 2023.5]}, "row 1: column 'year': 2023.5 is not a whole number"),
            ({**HEAD, "report_date": [2023, 2023.5]}, "row 1: 2023.5 is not a time"),
            ({**HEAD, "report_date": [2023, 45291.0]}, "row 1: 45291 is not accepted"),
            ({**HEAD, "sector": ["oil", "gas"]}, "row 0: column 'sector': 'oil' is not a number"),
            ({**HEAD, "day": np.array(DAYS, "datetime64[ns]")}, "column 'day': .* is not a number"),
            ({**HEAD, "v": np.array([1j, 2])}, "column 'v': .* is not a number"),
            ({**HEAD, "name": ["A", 7]}, "row 1: column 'name': 7 is not a string"),
            ({**HEAD, "tags": [["ai", "ml"], None]}, "has no kinds"),
            ({**HEAD, "effective": ["2020", "2020"]}, "column 'effective'"),
            ({**HEAD, "subject": "ab"}, "column 'subject' is of type str"),
            ({**HEAD, "v": {0: 1.5, 1: 2.5}}, "column 'v' is of type dict"),
            (pd.DataFrame([["a", "2023", 1, 2]], columns=[*HEAD, "v", "v"]), "column 'v' appears twice"),
        ):
            with self.subTest(message), self.assertRaisesRegex((TypeError, ValueError), message):
                self.client.put(rows, table=self.table, create=True)
        with self.assertRaises(kamaitachi.UnknownIndicatorError):
            self.client.put({**HEAD, "name": ["A", "B"], "unknown": [1, 2]})
        self.assertNotIn(self.table, self.client.catalog()["name"])
        self.assertEqual(len(self.client.subjects()), 0)

    def test_a_rejected_attribute_reports_what_was_written(self):
        with self.assertRaisesRegex(kamaitachi.BadRequestError, r"the reports are written, but updating their subjects \(topics\)"):
            self.stored({**HEAD, "topics": [["x,y"], None]})
        self.assertEqual(len(self.client.search(table=self.table)), 2)

    def test_a_user_who_may_not_change_names_is_warned(self):
        steps = _writes.put({**HEAD, "name": ["A", "B"]})
        self.assertEqual((next(steps).operation, steps.send(7).operation), ("PUT", "PUT_SUBJECTS"))
        with self.assertWarnsRegex(UserWarning, "column 'name' is not"), self.assertRaises(StopIteration) as end:
            steps.throw(kamaitachi.ForbiddenError("restricted to tables"))
        self.assertEqual(end.exception.value, 7)

    @needs_frames
    def test_arrow_types_in_every_library(self):
        for zone in ("Asia/Shanghai", "America/New_York"):
            days = pd.date_range("2024-01-04", periods=2, tz=zone)
            table = pa.table(
                {
                    "subject": pa.array(["a", "b"]).dictionary_encode(),
                    "report_date": pa.array(days, pa.timestamp("ns", zone)),
                    "declare_date": pa.array([days[0], None], pa.timestamp("us", zone)),
                    "year": [2025.0, None],
                    "name": pa.array(["Alfa", None], pa.large_string()),
                    "topics": [["x", "y"], None],
                    "tags": [{"k": ["p", "q"]}, {"m": ["r"]}],
                    "double": [0.1, None],
                    "single": pa.array([0.1, None], pa.float32()),
                    "decimal": [Decimal("1.10"), None],
                    "whole": [7, None],
                    "flag": [True, None],
                }
            )
            forms = [table, table.to_batches()[0], table.to_pandas(), table.to_pandas(types_mapper=pd.ArrowDtype), pl.from_arrow(table)]
            forms += [dict(zip(table.column_names, table.columns)), {n: list(table[n]) for n in table.column_names}, forms[-1].to_dict()]
            for n, form in enumerate(forms):
                with self.subTest(zone=zone, form=n):
                    values = {"double": 0.1, "single": 0.1, "decimal": 1.1, "whole": 7, "flag": 1, "declare_date": DAYS[0]}
                    want = {name: [value, None] for name, value in values.items()}
                    self.check_values(form, report_date=DAYS, year=[2025, 2024], **want)
                    self.assertEqual(self.subjects("name"), ["Alfa", "b"])
                    found = [self.subjects(name) for name in ("topics", "tag.k", "tag.m")]
                    self.assertEqual(found, [[["x", "y"], None], [["p", "q"], None], [None, ["r"]]])

    @needs_frames
    def test_arrow_maps_and_duplicate_columns(self):
        tags = pa.array([[("k", "p"), ("k", "q")], None], pa.map_(pa.string(), pa.string()))
        self.stored(pa.table({**HEAD, "tags": tags}))
        self.assertEqual(self.subjects("tag.k"), [["p", "q"], None])
        with self.assertRaisesRegex(ValueError, "column 'v' appears twice"):
            self.stored(pa.table([["a"], ["2023"], [1], [2]], names=[*HEAD, "v", "v"]))
