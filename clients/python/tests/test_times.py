"""Times mean in Python what docs/internals/spec/semantics.md, rule 0, says of texts."""

import datetime as dt
import unittest
from typing import Any

import numpy as np
import pandas as pd

from kamaitachi import times

DAY = 1_672_444_800  # 2022-12-31
LAST = DAY + times.DAY - 1


class Times(unittest.TestCase):
    def check(self, time: Any, lower: int, upper: int, date: int) -> None:
        with self.subTest(time):
            self.assertEqual((times.lower(time), times.upper(time), times.date(time)), (lower, upper, date))

    def test_a_day_is_all_of_it(self) -> None:
        days = ("2022-12-31", "20221231", " 2022/12/31 ", dt.date(2022, 12, 31), dt.datetime(2022, 12, 31))
        for day in (*days, pd.Timestamp("2022-12-31"), np.datetime64("2022-12-31"), np.datetime64("2022-12-31", "ns")):
            self.check(day, DAY, LAST, DAY)

    def test_months_quarters_and_years_have_a_first_and_a_last_day(self) -> None:
        self.check("2022-12", DAY - 30 * times.DAY, LAST, DAY)
        self.check("2022Q4", DAY - 91 * times.DAY, LAST, DAY)
        self.check("2022", DAY - 364 * times.DAY, LAST, DAY)
        self.check("2024-02", 1_706_745_600, 1_709_251_199, 1_709_164_800)

        self.check(pd.Period("2022-12", "M"), DAY - 30 * times.DAY, LAST, DAY)
        self.check(pd.Period("2022Q4", "Q"), DAY - 91 * times.DAY, LAST, DAY)

    def test_month_ends_from_one_to_another(self) -> None:
        ends = times.moments("2022-11..2023-01, 2024")
        self.assertEqual([str(times.day_of(end)) for end in ends], ["2022-11-30", "2022-12-31", "2023-01-31", "2024-12-31"])
        self.assertEqual(len(times.moments("2015-01..2024-12")), 120)
        self.assertEqual(times.moments([dt.date(2022, 12, 31), "2022Q4"]), [LAST, LAST])
        for wrong in ("2023..2022", "", "2022..", [None]):
            with self.subTest(wrong), self.assertRaises(ValueError):
                times.moments(wrong)  # type: ignore[arg-type]

    def test_a_moment_is_a_second(self) -> None:
        east = dt.timezone(dt.timedelta(hours=7))
        for moment in (
            "2022-12-31T16:00:00Z",
            "2022-12-31 23:00:00+07:00",
            dt.datetime(2022, 12, 31, 16),
            dt.datetime(2022, 12, 31, 23, tzinfo=east),
            pd.Timestamp("2023-01-01 01:00", tz="Asia/Tokyo"),
            DAY + 57_600,
        ):
            self.check(moment, DAY + 57_600, DAY + 57_600, DAY + 57_600)
        self.check("2022-12-31T16:00:00.25Z", DAY + 57_601, DAY + 57_600, DAY + 57_600)
        self.check(dt.datetime(2022, 12, 31, tzinfo=dt.timezone.utc), DAY, DAY, DAY)

    def test_nothing_stays_nothing(self) -> None:
        for nothing in (None, pd.NaT, float("nan"), np.datetime64("NaT")):
            self.assertIsNone(times.upper(nothing))

    def test_the_ends_of_the_calendar(self) -> None:
        self.check("0001-01-01", times.MIN_TIME, times.MIN_TIME + times.DAY - 1, times.MIN_TIME)
        self.assertEqual(times.upper("9999"), times.MAX_TIME)
        self.assertEqual((times.day_of(times.MIN_TIME), times.day_of(times.MAX_TIME)), (dt.date.min, dt.date.max))

    def test_what_could_mean_something_else_is_refused(self) -> None:
        texts = ("", "31.12.2022", "2022-13", "2022-02-30", "44926", "1672444800000", "2022-12/31", "2022Q5", "2022-12-31T16:00:00", "٢٠٢٢")
        for wrong in (*texts, 2022, 20221231, 44926, 1_672_444_800_000, 5):
            with self.subTest(wrong), self.assertRaises(ValueError):
                times.upper(wrong)
        for wrong in (True, 1.5, [], b"2022"):
            with self.subTest(wrong), self.assertRaises(TypeError):
                times.upper(wrong)
