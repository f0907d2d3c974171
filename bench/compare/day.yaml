# The formulas and screens of examples/screener, on the tables of the realistic market.
tables:
  finance:
    formulas:
      earnings_ttm: ttm(profit)
      revenue_ttm: ttm(revenue)
      eps_ttm: ttm(eps)
      net_margin: if(revenue_ttm > 0, earnings_ttm / revenue_ttm, missing)
      return_on_equity: if(equity > 0, earnings_ttm / equity, missing)
      revenue_growth: yoy(revenue_ttm)
  px:
    formulas:
      market_cap: last(close, 5d) * finance.shares
      market_cap_usd: market_cap * of(tag("currency"), fx.usd)
      price_usd: close * of(tag("currency"), fx.usd)
      p_e: >-
        if(ttm(finance.eps) is missing, if(finance.earnings_ttm > 0, market_cap / finance.earnings_ttm, missing),
        if(ttm(finance.eps) > 0, last(close, 5d) / ttm(finance.eps), missing))
      pb: if(finance.equity > 0, market_cap / finance.equity, missing)
      dividend_yield: sum(coalesce(dividend, 0), 1y, 1) / last(close, 5d)
      return_1d: last(close, 5d) / coalesce(ago(close, 1d), ago(close, 2d)) - 1
      return_1m: last(close, 5d) / ago(last(close, 5d), 1m) - 1
      return_1y: last(close, 5d) / ago(last(close, 5d), 1y) - 1
      high_52w: max(close, 52w, 1)
      from_high_52w: last(close, 5d) / high_52w - 1
      rsi: >-
        100 * rma(max(close - coalesce(ago(close, 1d), ago(close, 2d)), 0), 14d)
        / rma(abs(close - coalesce(ago(close, 1d), ago(close, 2d))), 14d)
    screens:
      screener:
        among: status != "delisted"
        sort: [market_cap_usd desc]
        columns: &columns
          [name, exchange = tag("exchange"), sector = tag("sector"), currency = tag("currency"), report_date, close, volume, price_usd,
           market_cap_usd, p_e, pb, dividend_yield, return_1d, return_1m, return_1y, from_high_52w, rsi,
           net_margin = finance.net_margin, return_on_equity = finance.return_on_equity, revenue_growth = finance.revenue_growth]
      movers:
        among: status = "listed" and close > 0 and volume > 0
        where: days(report_date, at) = min(days(report_date, at), by = tag("exchange"))
        sort: [return_1d desc]
        columns: *columns
      stock:
        sort: [name asc]
        columns: *columns
      chart:
        columns: [close]
