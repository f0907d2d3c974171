"""put warns of times without a zone and of conflicting rows, before it writes anything."""

import datetime as dt
import unittest
import warnings

import numpy as np
import pandas as pd
from kamaitachi import _writes
from kamaitachi._market import Market


def warnings_of(rows):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        steps = _writes.put(rows)
        if next(steps).operation == "TABLES":
            steps.send(Market())
    return [str(w.message) for w in caught if w.filename == __file__]


def row(**more):
    return {"subject": "A", "report_date": "2024-03-31", "sales": 1, **more}


class PutWarnings(unittest.TestCase):
    def test_naive_times(self):
        naive = dt.datetime(2024, 4, 25, 16, 30)
        for time in (naive, pd.Timestamp(naive), np.datetime64(naive)):
            for rows in ([row(declare_date=time)], pd.DataFrame([row(report_date=time)])):
                (warning,) = warnings_of(rows)
                self.assertRegex(warning, "without a zone, such as 2024-04-25.16:30")
        for time in (naive.replace(tzinfo=dt.timezone.utc), naive.date(), pd.Timestamp(2024, 4, 25), "2024-04-25T16:30Z", 1714062600, None):
            for rows in ([row(declare_date=time)], pd.DataFrame([row(declare_date=time)])):
                self.assertEqual(warnings_of(rows), [], time)

    def test_duplicates(self):
        (warning,) = warnings_of([row(), row(subject="B"), row(report_date=dt.date(2024, 3, 31), sales=2)])
        self.assertIn("the last one wins: rows 0 and 2, of 'A'", warning)
        for other in (row(sales=1.0), row(sales=2, declare_date="2024-05-01"), row(sales=2, report_type="annual")):
            self.assertEqual(warnings_of([row(), other]), [])
        self.assertEqual(warnings_of([row(sales=None), row(sales=float("nan"))]), [])
