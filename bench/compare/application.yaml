# What the application adds to the catalog of the realistic market.
tables:
  px:
    formulas:
      rsi: 100 * rma(max(change(close, 1d), 0), 14d) / rma(abs(change(close, 1d)), 14d)
      macd: ema(close, 12d) - ema(close, 26d)
      macd_signal: ema(macd, 9d)
      volatility: stdev(move, 252d)
      beta_1y: beta(move, of("index:WORLD", move), 252d)
      pe_place: {expression: 'pct(pe, by = tag("industry"))', fresh: 10d}
    screens:
      screener:
        where: >-
          ($name is missing or lower(name) contains lower($name) or lower(subject) contains lower($name))
          and ($sector is missing or tag("sector") = $sector)
          and ($max_pe is missing or pe <= $max_pe)
        params: {name: "", sector: "", max_pe: null}
        columns: [sector = tag("sector"), close, move, pe, cap, growth, report_date]
        sort: [pe asc]
      watchlist:
        columns: [sector = tag("sector"), close, move, pe, cap, growth, report_date]
        sort: [move desc]
