# The formulas that `catalog library` of release 0.6.0 prints for the realistic market, with the prefix baseline_.
# They are the reference of a floor, so they do not follow changes of the library.
tables:
  px:
    formulas:
      baseline_market_cap: >-
        last(if(close > 0, close, missing), 5d) * finance.shares
      baseline_pe: >-
        if(ttm(finance.eps) is missing, if(finance.baseline_earnings_ttm > 0, baseline_market_cap / finance.baseline_earnings_ttm, missing), if(ttm(finance.eps) > 0, last(if(close > 0, close, missing), 5d) / ttm(finance.eps), missing))
      baseline_return_1y: >-
        last(if(close > 0, close, missing), 5d) / ago(last(if(close > 0, close, missing), 5d), 1y) - 1
      baseline_rsi: >-
        100 * rma(max(if(close > 0, close, missing) - coalesce(ago(if(close > 0, close, missing), 1d), ago(if(close > 0, close, missing), 2d)), 0), 14d) / rma(abs(if(close > 0, close, missing) - coalesce(ago(if(close > 0, close, missing), 1d), ago(if(close > 0, close, missing), 2d))), 14d)
  finance:
    formulas:
      baseline_earnings_ttm: >-
        ttm(profit)
