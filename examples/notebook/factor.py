# %% [markdown]
# # Does a profitable company stay profitable?
#
# The return on assets of 500 large US companies, ranked at 120 month ends, each time from the annual reports that had
# been filed by then. It needs a node (`bin/kamaitachi node`), pandas and the client (`pip install ./clients/python`).
# Editors with notebooks run the cells between the `# %%`; `python examples/notebook/factor.py` runs all of them.

# %%
from pathlib import Path

import pandas as pd

import kamaitachi

here = Path(__file__).parent if "__file__" in globals() else Path()
client = kamaitachi.Client()  # KAMAITACHI_ADDR, or the node on this machine

# %% [markdown]
# ## The filings
#
# Those of 2009 to 2013 are a sample of us-filings, most of the later ones are those that `kamaitachi demo` loads; neither has any of
# 2014. The column `declare_date` makes the rest possible: it says from when on a figure was known.

# %%
early = pd.read_csv(here / "us_filings_sample.csv.gz")
late = pd.read_csv(here / "../../ingest/sample/bundled/us_reports.csv.gz")
late = late[(late.period_focus == "FY") & late.symbol.isin(early.ticker)]
late = late.rename(columns={"symbol": "ticker", "end_date": "formdate", "crawl_date": "filedate"})
filings = pd.concat([early, late])[["ticker", "formdate", "filedate", "net_income", "assets"]]
filings = filings.rename(columns={"ticker": "subject", "formdate": "report_date", "filedate": "declare_date"})
filings["subject"] = "us:" + filings.subject
# The sources have a few reports twice, with different values. put rejects that, so keep the last row of each.
filings = filings.drop_duplicates(["subject", "report_date", "declare_date"], keep="last")

indicators = [{"id": "net_income", "kind": "flow"}, {"id": "assets", "kind": "stock"}]
client.put_tables([{"name": "factor", "default_report_type": "annual", "series": "annual:12m", "indicators": indicators}])
client.put(filings, table="factor")

# %% [markdown]
# ## The ranking, month by month
#
# One request asks the same at 120 month ends. Each sees what had been declared by its own day. A company whose newest report
# is older than a year and a half is left out. With `fresh`, that age counts from the month itself, also in 2014, where the data has a gap.

# %%
answer = client.screen_at_dates(
    "net_income / assets is not missing",
    "2008-01..2017-12",
    fresh="550d",
    columns="roa = net_income / assets",
    sort="roa",
    limit=None,
    table="factor",
)
factor = answer.to_pandas()
decembers = factor[factor["at"].dt.month == 12]
print(decembers.groupby("at").roa.describe()[["count", "25%", "50%", "75%"]])

# %% [markdown]
# ## Does it last?
#
# Of the fifth with the highest return, how many are there a year later? If the past said nothing, it would be a fifth.

# %%
factor["place"] = factor.groupby("at").roa.rank(pct=True)
place = factor.pivot(index="at", columns="subject", values="place").reindex(answer.dates["at"])
later = place.shift(-12)
best = (place > 0.8) & later.notna()
stayed = (best & (later > 0.8)).sum(axis=1) / best.sum(axis=1)
print(f"{stayed.mean():.0%} of the best fifth are in it a year later")

# %% [markdown]
# ## What looking ahead would have shown
#
# The same question with `known_at="latest"` takes reports that nobody had: at the end of January those of the year before.

# %%
january = "2013-01"
ask = {"columns": {"roa": "net_income / assets"}, "sort": "roa desc", "at": january, "limit": 50, "table": "factor"}
known = client.screen(**ask)
ahead = client.screen(known_at="latest", **ask)
print(f"{len(set(ahead['subject']) - set(known['subject']))} of the best 50 of {january} were not known to be among them")
