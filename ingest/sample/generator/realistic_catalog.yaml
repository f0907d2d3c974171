# The tables of `kamaitachi generate -realistic`. Dates have no time of day, so no table needs a market zone.
tables:
  fx:
    cadence: day
    indicators:
      usd: {kind: ratio, title: dollars per unit}
  finance:
    splits: px.split
    indicators:
      revenue: ytd
      profit: ytd
      eps: ytd, per_share
      shares: stock, shares
      equity: stock
      assets: stock
  px:
    cadence: day
    splits: px.split
    indicators:
      open: {per_share: true}
      high: {per_share: true}
      low: {per_share: true}
      close: {per_share: true}
      volume: {shares: true}
      split: {}
      dividend: {per_share: true}
    formulas:
      pe: close / ttm(finance.eps)
      cap: close * finance.shares
      cap_usd: cap * of(tag("currency"), fx.usd)
      move: close / ago(close, 1d) - 1
      growth: yoy(ttm(finance.revenue))
