"""Fiscal periods, numpy's units and midnights in a time zone mean the right days."""

import datetime as dt
import unittest

import numpy as np
import pandas as pd
from kamaitachi import times


class Calendar(unittest.TestCase):
    def test_periods_cover_their_real_days(self):
        for period, first, last in (
            (pd.Period("2023Q4", "Q-MAR"), "2023-01-01", "2023-03-31"),
            (pd.Period("2024Q1", "Q-NOV"), "2023-12-01", "2024-02-29"),
            (pd.Period("2023", pd.offsets.YearEnd(month=6)), "2022-07-01", "2023-06-30"),
            (pd.Period("2023-01", "2M"), "2023-01-01", "2023-02-28"),
            (pd.Period("2024-01-03", "W-FRI"), "2023-12-30", "2024-01-05"),
            (pd.Period("2024-01-03", "D"), "2024-01-03", "2024-01-03"),
            (pd.Period("1500-02", "M"), "1500-02-01", "1500-02-28"),
            (np.datetime64("2024-02"), "2024-02-01", "2024-02-29"),
            (np.datetime64("1969"), "1969-01-01", "1969-12-31"),
            (np.datetime64("2024-01-04", "W"), "2024-01-04", "2024-01-10"),
            (np.datetime64("2024-04", "3M"), "2024-04-01", "2024-06-30"),
        ):
            with self.subTest(repr(period)):
                found = (times.lower(period), times.upper(period), times.date(period), times.first_day(period))
                self.assertEqual(found, (times.lower(first), times.upper(last), times.date(last), times.date(first)))

    def test_durations_and_parts_of_days_are_rejected(self):
        with self.assertRaisesRegex(ValueError, "whole days"):
            times.date(pd.Period("2024-01-03 10:00", pd.offsets.Hour()))
        with self.assertRaises(TypeError):
            times.date(np.timedelta64(0, "ns"))

    def test_midnight_in_a_zone_is_its_day_and_a_bound_includes_the_moment(self):
        day = times.date("2024-01-04")
        for midnight, hours in (
            ("2024-01-04T00:00:00+09:00", 9),
            ("2024-01-04T00:00:00.000000+0900", 9),
            ("2024-01-04 00:00:00+09", 9),
            ("2024-01-04T00:00+05:30", 5.5),
            ("2024-01-04T00:00:00-03:30", -3.5),
            ("2024-01-04T00:00:00Z", 0),
            (dt.datetime(2024, 1, 4, tzinfo=dt.timezone(dt.timedelta(hours=14))), 14),
            (pd.Timestamp("2024-01-04", tz="America/New_York"), -5),
        ):
            with self.subTest(midnight):
                self.assertEqual((times.date(midnight), times.first_day(midnight)), (day, day))
                self.assertEqual([times.lower(midnight), times.upper(midnight)], sorted([day, day - hours * 3600]))

    def test_missing_times(self):
        for missing in (pd.NA, pd.NaT, np.datetime64("NaT", "M"), np.float32("nan")):
            self.assertIsNone(times.date(missing))
