"""Recomputes screens over real prices and filings with pandas, and compares them with a node's.

The formulas are those that an analyst would write, not a translation of docs/reference/expressions.md: windows are pandas' own, exponential
means start at the first price, and fiscal quarters come from the labels of the filings. Each difference from the node must be
one of the documented ones, which are named where they are allowed. The exit status is 1 if there is another.
"""

import argparse
import collections
import json
import math
import subprocess
import sys
import urllib.request

import numpy as np
import pandas as pd

NAN = float("nan")
DAY = pd.Timedelta(days=1)
# Documented: a screen leaves out a company whose last price is older than the newest price by more than this.
OVERDUE = 14 * DAY
# Documented: the values of a filing are missing once its period ended longer ago than this.
OVERDUE_FILING = 550 * DAY
RETURN = "(adj_close / ago(adj_close, 1d) - 1)"
MOVE = "(adj_close - ago(adj_close, 1d))"
RSI = f"100 - 100 / (1 + rma(max({MOVE}, 0), 14d) / rma(max(-{MOVE}, 0), 14d))"
# A day whose month-ago day is a holiday, a quarter end, a Sunday, and the newest date.
DATES = ["2016-06-30", "2016-09-30", "2016-11-13", "2017-03-31"]


def price_before(prices, months):
    """The last price by the same day some months earlier; a quote of more than ten days before that is too stale."""
    target = prices.index[-1] - pd.DateOffset(months=months)
    at = prices.index.searchsorted(target, side="right") - 1
    return prices.iloc[at] if at >= 0 and target - prices.index[at] <= 10 * DAY else NAN


def past_year(values):
    start = values.index[-1] - pd.DateOffset(years=1)
    return values[start + DAY:] if values.index[0] <= start else values[:0]


def exponential_mean(values: "pd.Series[float]", n: int, alpha: float) -> "pd.Series[float]":
    """Returns the exponential mean that starts with the plain mean of the first n values."""
    present = values.dropna()
    seeded = present.iloc[n - 1:].copy()
    seeded.iloc[:1] = present.iloc[:n].mean()
    return seeded.ewm(alpha=alpha, adjust=False).mean().reindex(values.index)


def rolling_measures(px, market):
    """Maps expressions to their values on each of a company's trading days."""
    adj, close, volume = px.adj_close, px.close, px.volume.astype(float)
    move, returns, sma50 = adj.diff(), adj.pct_change(), adj.rolling(50).mean()
    market = market.reindex(adj.index).where(returns.notna())
    gain, loss = (exponential_mean(m, 14, 1 / 14) for m in (move.clip(lower=0), -move.clip(upper=0)))
    return pd.DataFrame({
        "mean(close, 50d)": close.rolling(50).mean(),
        "ago(mean(adj_close, 50d) - mean(adj_close, 200d), 1d)": (sma50 - adj.rolling(200).mean()).shift(),
        "mean(mean(adj_close, 50d), 200d)": sma50.rolling(200).mean(),
        "mean(close * volume, 30d, 20)": (close * volume).rolling(30, min_periods=20).mean(),
        "median(volume, 63d)": volume.rolling(63).median(),
        "quantile(adj_close, 80%, 100d)": adj.rolling(100).quantile(0.8),
        "pct(adj_close, 100d)": (adj.rolling(100).rank(method="min") - 1) / 99,
        f"stdev({RETURN}, 252d)": returns.rolling(252).std(),
        "min(low, 252d)": px.low.rolling(252).min(),
        f'beta({RETURN}, of("us:QQQ", {RETURN}), 252d, 200)':
            returns.rolling(252, min_periods=200).cov(market) / market.rolling(252, min_periods=200).var(),
        f"count({RETURN} > 0, 20d)": np.sign(returns).clip(lower=0).rolling(20).sum(),
        "streak(adj_close > ago(adj_close, 1d), 1d)": (move > 0).groupby((~(move > 0)).cumsum()).cumsum(),
        "adj_close / ago(adj_close, 5d) - 1": adj.pct_change(5),
        "ema(adj_close, 12d)": exponential_mean(adj, 12, 2 / 13),
        RSI: 100 - 100 / (1 + gain / loss),
    })


def latest_measures(px):
    """Maps expressions to their values on the last of a company's trading days."""
    adj, high = px.adj_close, past_year(px.high).max()
    year, month = adj.to_numpy()[-252:], px.tail(20)
    before = {months: price_before(adj, months) for months in (0, 1, 2, 3, 4, 5, 12)}
    return {
        "max(high, 1y)": high,
        "if(close >= 0.95 * max(high, 1y), 1, 0)": float(px.close.iloc[-1] >= 0.95 * high),
        "argmax(adj_close, 252d)": year[::-1].argmax() if len(year) == 252 else NAN,
        "drawdown(adj_close, 252d)": (1 - year / np.maximum.accumulate(year)).max() if len(year) == 252 else NAN,
        "slope(adj_close, 20d)": np.polyfit(range(20), month.adj_close, 1)[0] if len(month) == 20 else NAN,
        "corr(close, ln(volume + 1), 20d)": month.close.corr(np.log1p(month.volume), min_periods=20),
        # Started where the node starts, Wilder's mean must match in full.
        f"rma(abs({MOVE}), 14d)": exponential_mean(adj.diff().abs().tail(140), 14, 1 / 14).iloc[-1],
        "adj_close / ago(adj_close, 1m) - 1": before[0] / before[1] - 1,
        "ago(adj_close, 1m) / ago(adj_close, 1y) - 1": before[1] / before[12] - 1,
        "mean(adj_close, 6m, every = 1m)": np.mean([before[months] for months in range(6)]),
    }


class Filings:
    """What a company had filed by a date: for each period, its latest version."""

    def __init__(self, rows, date):
        latest = {(r.end_date, r.period_focus == "FY"): r for r in rows if r.crawl_date <= date and r.end_date <= date}
        self.rows = sorted(latest.values(), key=lambda r: (r.end_date, r.crawl_date, r.period_focus != "FY"))
        self.last = self.rows[-1] if self.rows else None
        self.ages = [(self.last.end_date - r.end_date).days for r in self.rows]

    def back(self, quarters):
        """The filing of about so many quarters before the last; quarters have 12 to 16 weeks."""
        near = [r for r, age in zip(self.rows, self.ages) if abs(age - 91.3 * quarters) < 35]
        return near[-1] if near else None

    def value(self, quarters, column, annual):
        r = self.back(quarters)
        return getattr(r, column) if r and (r.period_focus == "FY") == annual else NAN

    def quarter(self, back, column):
        """A single quarter of the income statement; the fourth is the year less the other three."""
        if self.back(back) and self.back(back).period_focus == "FY":
            return self.value(back, column, True) - sum(self.value(back + k, column, False) for k in (1, 2, 3))
        return self.value(back, column, False)

    def trailing(self, column, cumulative=False):
        """Last fiscal year + this year to date - last year to date, or else the last four quarters."""
        if self.last.period_focus == "FY":
            return getattr(self.last, column)
        n = int(self.last.period_focus[1])
        parts = range(1 if cumulative else n)
        rolled = self.value(n, column, True) + sum(self.value(k, column, False) - self.value(k + 4, column, False) for k in parts)
        return rolled if cumulative or not math.isnan(rolled) else sum(self.quarter(k, column) for k in range(4))

    def growth(self, column):
        before = self.value(4, column, self.last.period_focus == "FY")
        return (getattr(self.last, column) - before) / abs(before) if before else NAN

    def irregular(self):
        """Whether labels and dates contradict each other, as after a change of the fiscal year or a mislabelled filing."""
        if self.last is None:
            return False
        number = {"Q1": 1, "Q2": 2, "Q3": 3, "FY": 4}
        for r, age in zip(self.rows, self.ages):
            quarters = age / 91.3
            apart = number[self.last.period_focus] - number[r.period_focus]
            if abs(quarters - round(quarters)) > 0.3 or (apart - round(quarters)) % 4:
                return True
        return False


def filing_measures(rows, px, date, newest):
    """Maps expressions, asked of the price table, to their values; and reports whether the filings are irregular."""
    now = Filings(rows, date)
    if now.last is None:
        return {}, False
    # The earnings yield of each day uses the earnings that were known on that day.
    days = px.close.tail(100)
    known = {d: Filings(rows, d) for d in sorted({max(r.crawl_date, r.end_date) for r in rows}) if d <= date}
    earnings = pd.Series({d: f.trailing("eps_diluted") for d, f in known.items()}).reindex(days.index, method="ffill")
    ends = pd.Series({d: f.last.end_date for d, f in known.items()}).reindex(days.index, method="ffill")
    earnings = earnings.where(days.index - ends <= OVERDUE_FILING)
    current = {
        "yoy(finance.operating_revenue)": now.growth("revenues"),
        "sq(finance.operating_revenue)": now.quarter(0, "revenues"),
        "ttm(finance.operating_revenue)": now.trailing("revenues"),
        "ttm(finance.parent_holder_net_profit)": now.trailing("net_income"),
        "ttm(finance.cash_flow_op)": now.trailing("cash_flow_op", cumulative=True),
        "ttm(finance.eps_diluted) / close": now.trailing("eps_diluted") / px.close.iloc[-1],
    }
    return {
        **(current if newest - now.last.end_date <= OVERDUE_FILING else {}),
        "mean(ttm(finance.eps_diluted) / close, 100d, 20)": (earnings / days).rolling(100, min_periods=20).mean().iloc[-1],
    }, any(f.irregular() for f in known.values())


def agree(expression, want, got):
    if not math.isfinite(want) or got is None:
        return got is None and not math.isfinite(want)
    # Documented: exponential means forget what is older than ten times their length.
    if expression == RSI:
        return abs(want - got) < 0.1
    return math.isclose(want, got, rel_tol=1e-8 if "ema(" in expression else 1e-9, abs_tol=1e-12)


class Node:
    def __init__(self, args):
        self.args = args

    def load(self, frame, *flags):
        command = [self.args.program, "import", "-", "-addr", self.args.native, *flags]
        done = subprocess.run(command, input=frame.to_csv(index=False), text=True, capture_output=True, check=False)
        if done.returncode:
            sys.exit(done.stderr)

    def screen(self, date, expressions):
        """Maps each symbol to its values of the expressions."""
        body = {"table": "px", "at": date, "known_at": date, "limit": -1,
                "columns": [{"as": f"c{i}", "of": e} for i, e in enumerate(expressions)]}
        url = f"http://{self.args.http}/api/v2/screen"
        request = urllib.request.Request(url, json.dumps(body).encode(), {"Content-Type": "application/json"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            result = json.load(response)
        return {row["subject"]["subject"][3:]: {e: row["data"].get(f"c{i}") for i, e in enumerate(expressions)} for row in result["data"]}


def load(args, node):
    """Imports a share of the companies, and returns their prices and filings by symbol."""
    prices = pd.read_csv(args.prices, keep_default_na=False, na_values=[""])
    symbols = set(sorted(prices.symbol.unique())[::args.every]) | {"QQQ", "IBM", "AAPL", "COST", "KR", "NFLX", "FOX", "QRVO", "Z"}
    prices = prices[prices.symbol.isin(symbols)]
    canonical = prices.assign(symbol="us:" + prices.symbol).rename(columns={"symbol": "subject", "date": "report_date"})
    node.load(canonical, "-table", "px", "-create")
    subprocess.run([args.program, "import", args.reports, "-addr", args.native, "-map", "us-reports"], capture_output=True, check=True)
    reports = pd.read_csv(args.reports, keep_default_na=False, na_values=[""], parse_dates=["end_date", "crawl_date"])
    filings = collections.defaultdict(list)
    for row in reports[reports.symbol.isin(symbols)].sort_values("crawl_date", kind="stable").itertuples():
        filings[row.symbol].append(row)
    return {s: px.set_index(pd.to_datetime(px.date)) for s, px in prices.groupby("symbol")}, filings


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("program", "native", "http", "prices", "reports"):
        parser.add_argument("--" + name, required=True)
    parser.add_argument("--every", type=int, default=1, help="use one company in this many")
    args = parser.parse_args()
    node = Node(args)
    prices, filings = load(args, node)
    counts, failures = collections.defaultdict(collections.Counter), []
    market = prices["QQQ"].adj_close.pct_change()
    rolling = {symbol: rolling_measures(px, market) for symbol, px in prices.items()}
    for date in DATES:
        wanted, irregular = {}, {}
        newest = prices["QQQ"][:date].index[-1]
        for symbol, px in prices.items():
            if len(px := px[:date]) and newest - px.index[-1] <= OVERDUE:
                measures, irregular[symbol] = filing_measures(filings[symbol], px, pd.Timestamp(date), newest)
                wanted[symbol] = {**rolling[symbol].iloc[len(px) - 1].to_dict(), **latest_measures(px), **measures}
        given = node.screen(date, list(wanted["IBM"]))
        if given.keys() != wanted.keys():
            failures.append(f"{date}: the universes differ in {sorted(given.keys() ^ wanted.keys())}")
        for symbol in given.keys() & wanted.keys():
            for expression, got in given[symbol].items():
                want = wanted[symbol].get(expression, NAN)
                if agree(expression, want, got):
                    counts[expression]["both missing" if got is None else "equal"] += 1
                elif "finance." in expression and irregular[symbol]:
                    # Documented: quarters follow the dates and the latest annual report, not each filing's label.
                    counts[expression]["irregular filings"] += 1
                else:
                    failures.append(f"{date} {symbol} {expression}: pandas {want}, node {got}")
    for expression, count in counts.items():
        print(f"{expression}: {dict(count)}")
        if count["equal"] < 0.4 * sum(count.values()) or count["irregular filings"] > 0.02 * count["equal"]:
            failures.append(f"{expression}: too few values were compared")
    print(f"{len(prices)} subjects, {len(DATES)} dates, {len(failures)} failures", *sorted(failures)[:60], sep="\n")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
