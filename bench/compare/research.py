"""Both sides of the research benchmarks. peer.py runs it, and research.go has our expressions.

Each task is a method of Ours and of Polars that returns a DataFrame; check compares the two.
"""

import datetime as dt
import importlib
import random
import warnings
from typing import Any

pl: Any = importlib.import_module("polars")
c = pl.col

JOINED_ROWS = 20_000
MAX_AGE = dt.timedelta(days=14)  # the default limit of a daily table
YEAR, HELD, QUANTILES, COST, MAX_WAIT = 250, 50, 5, 0.001, dt.timedelta(days=5)
TOLERANCE = 1e-6  # the rolling sums of polars accumulate rounding errors


def change(x: Any, days: int = 1) -> Any:
    return x / x.shift(days) - 1


def pct(x: Any) -> Any:
    return (x.rank("min") - 1) / (x.count() - 1)


def per(group: str, **columns: Any) -> list[Any]:
    return [x.over(group).alias(name) for name, x in columns.items()]


class Polars:
    """The prices are in memory, sorted by subject and date."""

    def __init__(self, path: str) -> None:
        numbers = dict.fromkeys(("open", "high", "low", "close", "volume", "adj_close"), pl.Float64)
        px = pl.read_csv(path, schema_overrides={"date": pl.Date, **numbers}).rename({"symbol": "subject"})
        subjects, self.days = px["subject"].unique().sort(), px["date"].unique().sort()
        self.key = pl.Enum(subjects)
        self.px = px.cast({"subject": self.key}).sort("subject", "date").rechunk().lazy()
        draw = random.Random(1).choices
        calendar = pl.date_range(self.days[0], self.days[-1], eager=True).to_list()
        self.rows = pl.DataFrame({"subject": draw(subjects.to_list(), k=JOINED_ROWS), "date": draw(calendar, k=JOINED_ROWS)})

    def with_returns(self) -> Any:
        return self.px.with_columns(per("subject", r=change(c.adj_close)))

    def panel(self) -> Any:
        p = c.adj_close
        factors = per(
            "subject",
            week=change(p, 5),
            quarter=change(p, 60),
            momentum=p.shift(20) / p.shift(120) - 1,
            gap=c.open / c.close.shift(1) - 1,
            stretch=p / p.rolling_mean(10),
            trend=p.rolling_mean(50) / p.rolling_mean(200),
            risk=c.r.rolling_std(20),
            volatility=c.r.rolling_std(YEAR),
            steadiness=c.r.rolling_mean(60) / c.r.rolling_std(60),
            below_high=c.close / c.high.rolling_max(YEAR),
            above_low=c.close / c.low.rolling_min(60),
            channel=(c.high.rolling_max(20) - c.low.rolling_min(20)) / c.close,
            best_day=c.r.rolling_max(20),
            up_days=(c.r > 0).cast(pl.Float64).rolling_sum(20),
            travel=c.r.abs().rolling_sum(10),
            day_range=((c.high - c.low) / c.close).rolling_mean(14),
            traded=(c.close * c.volume).rolling_mean(20),
            usual_volume=c.volume.rolling_median(20),
            pressure=pl.rolling_corr(c.close, c.volume, window_size=60),
            range_risk=pl.rolling_cov(c.close / c.open, c.high / c.low, window_size=30),
        )
        return self.with_returns().select("subject", "date", *factors).collect()

    def with_ranks(self) -> Any:
        ranks = per("date", o=pct(c.open), v=pct(c.volume), w=pct(c.high / c.low), b=pct(c.close / c.open), m=pct(c.r), e=c.r - c.r.mean())
        return self.with_returns().with_columns(ranks)

    def ranks(self) -> Any:
        factors = per(
            "subject",
            crowding=pl.rolling_corr(c.w, c.v, window_size=10),
            agreement=pl.rolling_cov(c.b, c.v, window_size=20),
            standing=c.m.rolling_mean(20),
            restlessness=c.m.rolling_std(60),
            climb=c.o - c.o.shift(20),
            attention=c.v - c.v.rolling_mean(60),
            calmest=c.w.rolling_min(10),
            top_days=(c.b > 0.8).cast(pl.Float64).rolling_sum(20),
            lead=c.e.rolling_sum(20),
            peak=c.v.rolling_max(5).round(12),  # polars divides by multiplying, which would break the ties of different days
        )
        return self.with_ranks().select("subject", "date", *factors).with_columns(per("date", peak=pct(c.peak))).collect()

    def join(self) -> Any:
        p = c.adj_close
        columns = per("subject", quarter=change(p, 60), stretch=p / p.rolling_mean(10), risk=change(p).rolling_std(20))
        factors = self.px.select("subject", "date", c.close.alias("price"), *columns)
        rows = self.rows.lazy().cast({"subject": self.key}).with_row_index().sort("date")
        # A report's age counts from the last trading day, as on the node.
        rows = rows.join_asof(self.days.rename("day").to_frame().lazy(), left_on="date", right_on="day")
        joined = rows.join_asof(factors.rename({"date": "day"}), on="day", by="subject", tolerance=MAX_AGE, check_sortedness=False)
        return joined.sort("index").drop("index", "day").collect()

    def backtest(self) -> Any:
        """Follows docs/reference/queries.md#backtests: each trade takes the subject's first price from the next trading day on."""
        p = c.adj_close
        calendar = pl.DataFrame({"date": self.days, "buy_day": self.days.shift(-1)})[YEAR:-2].lazy()
        later = per("subject", key=change(p).rolling_std(YEAR), bought=c.date.shift(-1), gain=p.shift(-2) / p.shift(-1) - 1)
        earned = pl.when(c.bought == c.buy_day).then(c.gain.fill_null(0)).when(c.bought - c.buy_day <= MAX_WAIT).then(0)
        matches = self.px.select("subject", "date", *later).drop_nulls("key").join(calendar, on="date")
        matches = matches.select("subject", "date", "buy_day", *per("date", place=c.key.rank("min") - 1, n=pl.len()), earned=earned)
        matches = matches.drop_nulls("earned").collect()
        bucket = (QUANTILES * c.place // (c.n - 1)).clip(upper_bound=QUANTILES - 1) + 1
        quantiles = matches.group_by("date", q=bucket).agg(c.earned.mean()).with_columns(q=pl.format("q{}", c.q)).pivot("q", index="date")
        ic = matches.group_by("date").agg(rank_ic=pl.corr("place", "earned", method="spearman"))
        held = matches.filter(c.place < HELD).with_columns(per("date", weight=1 / pl.len(), drifted=(1 + c.earned) / (1 + c.earned).sum()))
        before = held.select("subject", date="buy_day", before="drifted")
        trades = held.join(before, on=("subject", "date"), how="full", coalesce=True).group_by("date")
        periods = trades.agg(gross_return=c.earned.mean(), turnover=(c.weight.fill_null(0) - c.before.fill_null(0)).abs().sum() / 2)
        periods = periods.join(ic, on="date").join(quantiles, on="date").sort("date").rename({"date": "from"})
        return periods.with_columns(equity=(1 + c.gross_return - 2 * COST * c.turnover).cum_prod())


class Ours:
    """A client of a node with the same prices."""

    def __init__(self, address: str, columns: str, peer: Polars) -> None:
        module = importlib.import_module("kamaitachi")
        warnings.simplefilter("ignore", module.NoticeWarning)
        self.client, self.columns, self.rows = module.Client(address, timeout=120), columns, peer.rows
        self.dates = f"{peer.days[YEAR]}..{peer.days[-2]}"

    def panel(self) -> Any:
        return self.client.panel(self.columns, table="px", fresh="0d").to_polars()

    ranks = panel

    def join(self) -> Any:
        return self.client.panel(self.columns, table="px", rows=self.rows).to_polars()

    def backtest(self) -> Any:
        screen = {"table": "px", "fresh": "0d", "sort": f"{self.columns} asc", "limit": HELD}
        result = self.client.backtest("", self.dates, "at", every="trading-day", price="adj_close", cost=COST, all_holdings=False, **screen)
        return result.periods.to_polars()


def check(task: str, ours: Ours, peer: Polars) -> None:
    """Raises ValueError unless both sides have the same rows, with the same values missing."""
    got, want = getattr(ours, task)(), getattr(peer, task)()
    if task in ("panel", "ranks"):
        got = got.sort("subject", "date")
    if got.height != want.height:
        raise ValueError(f"we have {got.height} rows, polars has {want.height}")
    if task == "ranks":  # the correlation with a rank that is all but constant is rounding noise in polars
        moves = [(x.rolling_max(10) - x.rolling_min(10)).over("subject").fill_null(1) > 1e-4 for x in (c.w, c.v)]
        defined = peer.with_ranks().select(pl.all_horizontal(moves)).collect().to_series()
        got, want = (frame.with_columns(pl.when(defined).then(c.crowding)) for frame in (got, want))
    for name in want.columns:
        a, b = got[name], want[name].cast(got[name].dtype)
        same = a.eq_missing(b)
        if a.dtype == pl.Float64:
            b = b.set(~b.is_finite().fill_null(True), None)
            same = a.eq_missing(b) | ((a - b).abs() <= TOLERANCE * (b.abs() + b.abs().mean())).fill_null(False)
        if not same.all():
            row = same.arg_min()
            raise ValueError(f"{name} differs in {(~same).sum()} rows, such as {got.row(row)[:2]}: we have {a[row]}, polars has {b[row]}")
