"""Recomputes value-and-quality backtests with pandas, and compares them with `kamaitachi backtest`.

The holdings and the sort keys come from `kamaitachi screen`; all prices come from the file. The exit status is 1 if a value differs.
"""

import argparse
import io
import json
import subprocess
import sys
import urllib.request

import numpy as np
import pandas as pd

MONTHS = pd.DatetimeIndex([month.end_time.normalize() for month in pd.period_range("2016-03", "2017-02", freq="M")])
WAIT = pd.Timedelta(days=5)
AMONG = "px.close within 10d > 0 and equity > 0"
VALUE, QUALITY = "ttm(eps_diluted) / px.close", "ttm(parent_holder_net_profit) / equity"
CONDITION, KEY = f"{VALUE} > 0", f"pct({VALUE}) + pct({QUALITY})"
SCREEN = [CONDITION, "-among", AMONG, "-fresh", "200d", "-sort", KEY, "-known-at", "at"]
COST = 0.001


def cli(args, *words, stdin=None):
    done = subprocess.run([args.program, *words, "-addr", args.native], input=stdin, text=True, capture_output=True, check=False)
    if done.returncode:
        sys.exit(done.stderr)
    return done.stdout


def table(args, *words):
    return pd.read_csv(io.StringIO(cli(args, *words, "-o", "csv")), float_precision="round_trip")


def trading_day(prices: pd.DataFrame, date: pd.Timestamp, delay: int) -> pd.Timestamp:
    return prices.index[prices.index.searchsorted(date, side="right") + delay - 1]


def period_returns(prices: pd.DataFrame, first: pd.Timestamp, last: pd.Timestamp, delay: int) -> pd.DataFrame:
    """The return of each subject since its purchase, on each day of a period; NaN for one that cannot be bought."""

    def timely(day: pd.Timestamp) -> pd.Series:
        return prices[day - WAIT:day].ffill().iloc[-1] if delay == 0 else prices[day:day + WAIT].bfill().iloc[0]

    bought = timely(first).fillna(prices[first:last].iloc[:-1].bfill().iloc[0])
    marks = prices[first:last].ffill().iloc[1:].copy()
    marks.loc[last] = timely(last).fillna(prices[last:].bfill().iloc[0]).fillna(prices.ffill().iloc[-1])
    return (marks / bought - 1).fillna(0) + 0 * bought


def recompute(prices, dates, held, matches, delay):
    """Returns the periods, the days, and the holdings that were not bought."""
    rows, unbought, drifted = [], set(), pd.Series(dtype=float)
    trades = [trading_day(prices, date, delay) for date in dates]
    days = pd.DataFrame({"equity": [1.0], "benchmark_equity": [1.0]}, index=trades[:1])
    for start, first, last in zip(dates, trades, trades[1:]):
        day, path = f"{start:%Y-%m-%d}", period_returns(prices[:trades[-1]], first, last, delay)
        earned, weights = path.iloc[-1], held[held["at"] == day].set_index("subject").w
        returns = earned.reindex(weights.index)
        unbought |= {(day, subject) for subject in returns.index[returns.isna()]}
        returns = returns.dropna()
        weights = weights[returns.index] / weights[returns.index].sum()
        traded, gross = weights.sub(drifted, fill_value=0).abs().sum(), returns @ weights
        drifted = weights * (1 + returns) / (1 + gross)
        grown = pd.DataFrame({"equity": 1 + path[weights.index] @ weights - COST * traded, "benchmark_equity": 1 + path["us:QQQ"]})
        priced = prices.loc[path.index, [*weights.index, "us:QQQ"]].notna().any(axis=1)
        days = pd.concat([days, grown[priced | (path.index == last)] * days.iloc[-1]])
        keys = matches[matches["at"] == day].set_index("subject").key.dropna()
        both = pd.DataFrame({"key": keys, "earned": earned.reindex(keys.index)})
        bucket = np.minimum(5, 1 + 5 * (keys.rank(method="min").astype(int) - 1) // (len(keys) - 1))
        rows.append({"held": len(returns), "turnover": traded / 2, "gross_return": gross, "return": gross - COST * traded,
                     "benchmark": earned["us:QQQ"], "rank_ic": both.corr(method="spearman").key.earned,
                     **both.earned.groupby(bucket).mean().reindex(range(1, 6)).add_prefix("q")})
    periods = pd.DataFrame(rows).assign(top_minus_bottom=lambda p: p.q5 - p.q1, excess_return=lambda p: p["return"] - p.benchmark)
    return periods, days.assign(drawdown=1 - days.equity / days.equity.cummax()), unbought


def summarize(dates, periods, days):
    returns = periods[["return", "benchmark", "q1", "q2", "q3", "q4", "q5"]].reset_index(drop=True)
    years, equity = (dates[-1] - dates[0]).days / 365.25, (1 + returns).cumprod()
    root, annualized, active = np.sqrt(len(returns) / years), equity.iloc[-1] ** (1 / years) - 1, returns.sub(returns.benchmark, axis=0)
    daily = pd.DataFrame({"return": days.equity, "benchmark": days.benchmark_equity})
    own = {**periods[["turnover", "rank_ic", "top_minus_bottom"]].mean(), "rank_ic_t": periods.rank_ic.mean() / periods.rank_ic.sem()}
    return pd.DataFrame({
        "total_return": equity.iloc[-1] - 1, "annualized_return": annualized, "volatility": returns.std() * root,
        "max_drawdown": (1 - equity / equity.cummax().clip(lower=1)).max(), "max_daily_drawdown": (1 - daily / daily.cummax()).max(),
        "sharpe": returns.mean() / returns.std() * root, "sortino": returns.mean() / np.sqrt((returns.clip(upper=0) ** 2).mean()) * root,
        "excess_return": annualized - annualized.benchmark, "beta": returns.cov().benchmark / returns.benchmark.var(),
        "information_ratio": active.mean() / active.std() * root, **{name: pd.Series({"return": x}) for name, x in own.items()},
    }, index=returns.columns).reset_index(drop=True)


def over_http(args, options):
    body = {"where": CONDITION, "among": AMONG, "fresh": "200d", "sort": [{"of": KEY}], "known_at": "at", **options}
    request = urllib.request.Request(f"http://{args.http}/api/v2/backtest", json.dumps(body).encode(), {"Content-Type": "application/json"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
        return json.load(response)


def same(got, want):
    pd.testing.assert_frame_equal(pd.DataFrame(got)[want.columns].astype(float), want.astype(float), rtol=1e-10, atol=1e-12)


def compare(args: argparse.Namespace, prices: pd.DataFrame, dates: pd.DatetimeIndex, delays: tuple, **given: str) -> None:
    screen = ["screen", *SCREEN, "-at", ",".join(dates.strftime("%Y-%m-%d")), "-columns", f"key = {KEY}, w = {given.get('weight', 1)}"]
    matches = table(args, *screen, "-limit", "-1")
    first, last = (matches.groupby("at").key.rank(method=method, ascending=False) for method in ("min", "max"))
    share = (last.clip(upper=50) - first + 1) / (last - first + 1)  # Tied subjects share the remaining places.
    held = matches.assign(w=matches.w * share)[share > 0]
    for delay in delays:
        periods, days, unbought = recompute(prices, dates, held, matches, delay)
        options = {"limit": 50, "price": "px.adj_close", "benchmark": "us:QQQ", "cost": COST, "delay": delay, **given}
        got = json.loads(cli(args, "backtest", *SCREEN, *(f"-{name}={value}" for name, value in options.items()), "-o", "json"))
        for result, name in ((got, "periods"), (over_http(args, options), "data")):
            same(result[name], periods)
            same(result["summary"], summarize(dates, periods, days))
            same(result["days"], days.reset_index(drop=True))
            assert [row["day"] for row in result["days"]] == list(days.index.strftime("%Y-%m-%d"))
        assert {(row["from"], row["subject"]) for row in got["unpriced"] if row["note"] == "not_bought"} == unbought
        assert periods.held.min() >= 45, "too few holdings were compared"
        print(f"{given}, delay {delay}: {len(periods)} periods, {len(days)} days, {len(got['unpriced'])} holdings lacked a price")
        print(got["summary"][0])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("program", "native", "http", "prices", "reports"):
        parser.add_argument("--" + name, required=True)
    args = parser.parse_args()
    px = pd.read_csv(args.prices, usecols=["symbol", "date", "close", "adj_close"], keep_default_na=False)
    px = px[px.date >= "2016-03"].rename(columns={"symbol": "subject", "date": "report_date"})
    px = px.assign(subject="us:" + px.subject)
    cli(args, "import", "-", "-table", "px", "-create", stdin=px.to_csv(index=False))
    cli(args, "import", args.reports, "-map", "us-reports")
    prices = px.assign(day=pd.to_datetime(px.report_date)).pivot(index="day", columns="subject", values="adj_close")
    prices = prices.where(prices > 0).dropna(how="all")
    compare(args, prices, MONTHS, (1, 0, 3), at="2016-03..2017-02")
    compare(args, prices, MONTHS, (1,), at="2016-03..2017-02", weight="sqrt(equity)")
    compare(args, prices, prices["2016-06-25":"2016-07-16"].index, (1,), at="2016-06-25..2016-07-16", every="trading-day", weight="equity")


if __name__ == "__main__":
    main()
