"""The technical formulas of `catalog library` equal TA-Lib, or pandas where it lacks them. make python-frames installs both."""

import os
import tempfile
import unittest
from pathlib import Path
from typing import Dict

import numpy as np
import pandas as pd
from kamaitachi import Client

from .node import Node
from .test_functions import read_prices, talib

EVERY = int(os.environ.get("KAMAITACHI_LIBRARY_EVERY", "20"))  # 1 compares all stocks
WARM_UP = 300  # bars
FULL_MEMORY = 140  # Up to this many bars, an average of 14 days reads the whole history.
FROM_THE_START = ["rsi", "atr", "sma_20", "sma_50"]

# Exponential means forget old values, which TA-Lib keeps. All other formulas agree to 1e-9.
POINTS = {"rsi": 1.0, "plus_di": 1.0, "minus_di": 1.0, "adx": 1.0, "kdj_k": 0.01, "kdj_d": 0.01, "kdj_j": 0.01}
OF_CLOSE = {"atr": 1e-3, "macd": 1e-6, "macd_signal": 1e-6, "macd_histogram": 1e-6}


def expected(bars: pd.DataFrame, market: "pd.Series[float]") -> pd.DataFrame:
    """Returns the figures of one stock on all its days, with prices in the money of each day."""
    factor = bars.adj_close / bars.close
    high, low, close = bars.high * factor, bars.low * factor, bars.adj_close
    macd, signal, histogram = talib.MACD(close)
    upper, _, lower = talib.BBANDS(close, 20, 2, 2)
    prices = {"macd": macd, "macd_signal": signal, "macd_histogram": histogram, "bollinger_upper": upper, "bollinger_lower": lower,
              "atr": talib.ATR(high, low, close), "high_52w": np.fmax(high, close).rolling("364D").max(),
              "low_52w": np.fmin(low, close).rolling("364D").min(),
              **{f"sma_{n}": talib.SMA(close, n) for n in (20, 50, 200)}}
    lowest, highest = np.fmin(low, close).rolling(9).min(), np.fmax(high, close).rolling(9).max()
    k = (100 * (close - lowest) / (highest - lowest)).ewm(alpha=1 / 3, adjust=False, ignore_na=True).mean()
    d = k.ewm(alpha=1 / 3, adjust=False).mean()
    gain, index = close / close.shift() - 1, market.reindex(close.index)
    index_gain = (index / index.shift() - 1).where(gain.notna())
    year_ends = close.groupby(close.index.year).last()
    return pd.DataFrame({
        **{name: values / factor for name, values in prices.items()},
        "rsi": talib.RSI(close), "adx": talib.ADX(high, low, close),
        "plus_di": talib.PLUS_DI(high, low, close), "minus_di": talib.MINUS_DI(high, low, close),
        "kdj_k": k, "kdj_d": d, "kdj_j": 3 * k - 2 * d,
        "volatility_1m": gain.rolling(21).std() * np.sqrt(252), "volatility_1y": gain.rolling(252).std() * np.sqrt(252),
        "beta_1y": gain.rolling(252, min_periods=200).cov(index_gain) / index_gain.rolling(252, min_periods=200).var(),
        "return_1d": gain, "return_ytd": close / year_ends.reindex(close.index.year - 1).to_numpy() - 1,
        "close": bars.close,
    })


@unittest.skipUnless(talib, "needs TA-Lib")
class Library(unittest.TestCase):
    def test_technical_formulas(self) -> None:
        prices = read_prices().rename(columns={"symbol": "subject", "date": "report_date"})
        keys = prices.subject.unique()
        benchmark = "QQQ" if "QQQ" in keys else prices.subject.mode()[0]
        prices = prices[prices.subject.isin([benchmark, *keys[::EVERY]])]
        node = Node().await_ready()
        self.addCleanup(node.stop)
        client = Client(node.native, timeout=600)
        self.addCleanup(client.close)
        client.put(prices, table="px", create=True, cadence="day")
        with tempfile.TemporaryDirectory() as directory:
            path = Path(directory) / "library.yaml"
            path.write_text(node.command("catalog", "library", "all", "-benchmark", benchmark), encoding="utf-8")
            node.command("catalog", "apply", str(path))

        stocks: Dict[str, pd.DataFrame] = dict(iter(prices.set_index("report_date").sort_index().groupby("subject")))
        figures = {key: expected(bars, stocks[benchmark].adj_close) for key, bars in stocks.items()}
        first = pd.concat({key: frame[FROM_THE_START].iloc[:FULL_MEMORY] for key, frame in figures.items()})
        start = client.panel(", ".join(FROM_THE_START), table="px", start=str(prices.report_date.min())[:10], fresh="0d").to_pandas()
        indexed = start.astype({"subject": str}).set_index(["subject", "date"])
        np.testing.assert_allclose(indexed.reindex(first.index)[FROM_THE_START].fillna(0),
                                   first.fillna(0), rtol=1e-9)  # TA-Lib gives an RSI of 0 for constant prices, and the library none.

        want = pd.concat({key: frame.iloc[WARM_UP:] for key, frame in figures.items()})
        self.assertGreater(len(want), 5000)
        names = [name for name in want if name != "close"]
        panel = client.panel(", ".join(names), table="px", start="2016-05", fresh="0d").to_pandas()
        got = panel.astype({"subject": str}).set_index(["subject", "date"]).reindex(want.index)
        for name in names:
            with self.subTest(formula=name):
                unit = want.close if name in OF_CLOSE else 1 if name in POINTS else np.maximum(want[name].abs(), 1)
                error = (got[name] - want[name]).abs() / unit
                if EVERY == 1:
                    print(f"{name}: {error.count()} values, 99 % within {error.quantile(0.99):.1e}, maximum {error.max():.1e}")
                self.assertEqual(list(want.index[got[name].isna() != want[name].isna()][:5]), [])
                self.assertLessEqual(error.max(), {**POINTS, **OF_CLOSE}.get(name, 1e-9), error.idxmax())
