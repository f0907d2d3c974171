"""put rejects times without a zone and conflicting rows, before it writes anything."""

import datetime as dt
import unittest

import numpy as np
import pandas as pd
from kamaitachi import _writes
from kamaitachi._market import Market


def first_write(rows):
    steps = _writes.put(rows)
    request = next(steps)
    return (steps.send(Market()) if request.operation == "TABLES" else request).operation


def row(**more):
    return {"subject": "A", "report_date": "2024-03-31", "sales": 1, **more}


class PutRejections(unittest.TestCase):
    def test_naive_times(self):
        naive = dt.datetime(2024, 4, 25, 16, 30)
        for time in (naive, pd.Timestamp(naive), np.datetime64(naive)):
            for rows in ([row(declare_date=time)], pd.DataFrame([row(report_date=time)])):
                self.assertRaisesRegex(ValueError, "2024-04-25.16:30.* has no zone", first_write, rows)
        for time in (naive.replace(tzinfo=dt.timezone.utc), naive.date(), pd.Timestamp(2024, 4, 25), "2024-04-25T16:30Z", 1714062600, None):
            for rows in ([row(declare_date=time)], pd.DataFrame([row(declare_date=time)])):
                self.assertEqual(first_write(rows), "PUT", time)

    def test_duplicates(self):
        with self.assertRaisesRegex(ValueError, "rows 0 and 2 give different values to one report of 'A'"):
            first_write([row(), row(subject="B"), row(report_date=dt.date(2024, 3, 31), sales=2)])
        for other in (row(sales=1.0), row(sales=2, declare_date="2024-05-01"), row(sales=2, report_type="annual")):
            self.assertEqual(first_write([row(), other]), "PUT")
        self.assertEqual(first_write([row(sales=None), row(sales=float("nan"))]), "PUT")
