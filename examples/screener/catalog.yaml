# What a database does not say about its columns, and the screens that customers may run.
# Apply it as an admin, once the feeder has created the tables: kamaitachi catalog apply catalog.yaml
tables:
  financial_statement:
    splits: stock_split.ratio
    indicators:
      revenue: {kind: flow} # ttm adds up flows
      net_income: {kind: flow}
      shares: {kind: stock, shares: true}

  daily_bar:
    splits: stock_split.ratio
    indicators:
      close: {per_share: true}
      volume: {shares: true}
    formulas:
      market_cap:
        expression: close * financial_statement.shares
        title: market cap
      pe:
        expression: if(ttm(financial_statement.net_income) > 0, market_cap / ttm(financial_statement.net_income), missing)
        title: P/E
        format: "0.0"
      change:
        expression: close / ago(close, 1d) - 1
        format: 0.00%
      growth:
        expression: yoy(ttm(financial_statement.revenue))
        title: revenue growth
        format: 0.0%
    screens: # both show report_date, since a suspended listing keeps its last price
      screener:
        where: >-
          ($name is missing or lower(name) contains lower($name) or lower(subject) contains lower($name))
          and ($sector is missing or tag("sector") = $sector)
          and ($max_pe is missing or pe <= $max_pe)
        params: {name: "", sector: "", max_pe: null}
        columns: [sector = tag("sector"), close, change, pe, market_cap, growth, report_date]
        sort: [pe asc]
      watchlist:
        columns: [sector = tag("sector"), close, change, pe, market_cap, growth, report_date]
        sort: [change desc]
