# What a database does not say about its columns, the formulas, and the screens that customers may run.
# Apply it as an admin, once the feeder has created the tables: kamaitachi catalog apply catalog.yaml
tables:
  financial_statement:
    splits: stock_split.ratio
    indicators:
      revenue: ytd
      net_income: ytd
      eps: ytd, per_share
      shares: stock, shares
      equity: stock
      assets: stock
    screens:
      statements: # for history
        columns: [revenue_q, net_income_q, eps_q, equity, assets]
    formulas:
      revenue_q: sq(revenue)
      net_income_q: sq(net_income)
      eps_q: sq(eps)
      # The rest is from: kamaitachi catalog library margins growth
      earnings_ttm:
        expression: ttm(net_income)
        title: net income, trailing year
        format: '#,##0M'
      revenue_ttm:
        expression: ttm(revenue)
        title: revenue, trailing year
        format: '#,##0M'
      eps_ttm:
        expression: ttm(eps)
        title: EPS, trailing year
        format: "0.00"
      net_margin:
        expression: if(revenue_ttm > 0 and earnings_ttm <= revenue_ttm, earnings_ttm / revenue_ttm, missing)
        title: net margin
        format: 0.0%
      return_on_equity:
        expression: if(equity > 0, earnings_ttm / equity, missing)
        title: return on equity
        format: 0.0%
      revenue_growth:
        expression: yoy(revenue_ttm)
        title: revenue growth, trailing year
        format: 0.0%

  daily_bar:
    splits: stock_split.ratio
    indicators:
      close: {per_share: true}
      volume: {shares: true}
      dividend: {per_share: true}
    calendars: # a quote outside these hours starts no day; with real prices, add the holidays, every and due
      new_york: {tag: {exchange: XNYS}, zone: America/New_York, hours: 09:30-16:00}
      frankfurt: {tag: {exchange: XETR}, zone: Europe/Berlin, hours: 09:00-17:35}
      shanghai: {tag: {exchange: XSHG}, zone: Asia/Shanghai, hours: "09:30-11:30, 13:00-15:00"}
    screens:
      screener: # also a stock's peers
        fresh: none # a halted stock stays, however long its halt lasts
        among: status != "delisted"
        sort: [market_cap_usd desc]
        columns: &columns # a request pays only for those that it selects, filters or sorts by
          - name
          - exchange = tag("exchange")
          - sector = tag("sector")
          - currency = tag("currency")
          - next_earnings = date(tag("next_earnings"))
          - report_date
          - close
          - previous_close = ago(close, 1d)
          - volume
          - price_usd
          - market_cap_usd
          - pe
          - pb
          - dividend_yield
          - return_1d
          - return_1m
          - return_1y
          - from_high_52w
          - rsi
          - eps_ttm = financial_statement.eps_ttm
          - net_margin = financial_statement.net_margin
          - return_on_equity = financial_statement.return_on_equity
          - revenue_growth = financial_statement.revenue_growth
      movers: # each exchange has its own latest trading day, which begins with the first quote in its hours
        among: status = "listed" and close > 0 and volume > 0
        where: days(report_date, at) = min(days(report_date, at), by = tag("exchange"))
        sort: [return_1d desc]
        columns: *columns
      stock: # for a watchlist and a stock's page, which also show delisted stocks
        fresh: none
        sort: [name asc]
        columns: *columns
      chart: # for history
        columns: [close]
    formulas:
      # Amounts are compared only in dollars. The library's market cap is in dollars already.
      market_cap_usd:
        expression: market_cap
        title: market cap in USD
        format: '#,##0M'
      price_usd: # A quote of 0 is no price, and must pass no filter.
        expression: if(close > 0, close * currency_rate, missing)
        title: price in USD
        format: "0.00"
      # The rest is from: kamaitachi catalog library valuation returns range rsi
      listed_shares:
        expression: if(coalesce(if(financial_statement.shares > 0, financial_statement.shares, missing), last(if(financial_statement.shares > 0, financial_statement.shares, missing), 8q)) / median(if(financial_statement.shares > 0, financial_statement.shares, missing), 8q, 2) not between 0.2 and 5 and coalesce(if(financial_statement.shares > 0, financial_statement.shares, missing), last(if(financial_statement.shares > 0, financial_statement.shares, missing), 8q)) / if(abs(ttm(financial_statement.eps)) >= 0.1, abs(financial_statement.earnings_ttm / ttm(financial_statement.eps)), missing) not between 0.2 and 5, missing, coalesce(if(financial_statement.shares > 0, financial_statement.shares, missing), last(if(financial_statement.shares > 0, financial_statement.shares, missing), 8q)))
        title: last known share count
        format: '#,##0M'
      currency_rate:
        expression: if(tag("currency") = "fx:USD", 1, of(tag("currency"), fx_rate.usd))
        title: value of the price's currency in that of the market cap
        format: "0.0000"
      market_cap:
        expression: (last(if(close > 0, close, missing), 5d) * listed_shares) * currency_rate
        title: market cap
        format: '#,##0M'
      reporting_rate:
        expression: if(tag("reporting_currency") = "fx:USD", 1, of(tag("reporting_currency"), fx_rate.usd))
        title: value of the statements' currency in that of the market cap
        format: "0.0000"
      statement_rate:
        expression: if(tag("reporting_currency") is missing or (tag("currency") = "fx:CNY" and tag("reporting_currency") = "fx:CNY" or tag("currency") = "fx:EUR" and tag("reporting_currency") = "fx:EUR" or tag("currency") = "fx:USD" and tag("reporting_currency") = "fx:USD"), 1, currency_rate / reporting_rate)
        title: value of the price's currency in that of the statements
        format: "0.0000"
      pe:
        expression: if(ttm(financial_statement.eps) is missing, if(financial_statement.earnings_ttm > 0, (last(if(close > 0, close, missing), 5d) * listed_shares) * statement_rate / financial_statement.earnings_ttm, missing), if(ttm(financial_statement.eps) > 0, last(if(close > 0, close, missing), 5d) * statement_rate / ttm(financial_statement.eps), missing))
        title: P/E
        format: "0.0"
      pb:
        expression: if(financial_statement.equity > 0, (last(if(close > 0, close, missing), 5d) * listed_shares) * statement_rate / financial_statement.equity, missing)
        title: P/B
        format: "0.00"
      dividend_yield:
        expression: if(count(coalesce(dividend, 0) > 0, 13w, 1) > 6, sum(coalesce(dividend, 0), 52w, 1), if(sum(coalesce(dividend, 0), 4w, 1) > 0 and sum(coalesce(dividend, 0), 47w, 1) = sum(coalesce(dividend, 0), 4w, 1), sum(coalesce(dividend, 0), 4w, 1), if(sum(coalesce(dividend, 0), 8w, 1) > 0 and sum(coalesce(dividend, 0), 51w, 1) = sum(coalesce(dividend, 0), 8w, 1), sum(coalesce(dividend, 0), 8w, 1), if(sum(coalesce(dividend, 0), 1w, 1) > 0, sum(coalesce(dividend, 0), 50w, 1), if(sum(coalesce(dividend, 0), 2w, 1) > 0, sum(coalesce(dividend, 0), 51w, 1), if(sum(coalesce(dividend, 0), 3w, 1) > 0, sum(coalesce(dividend, 0), 52w, 1), if(sum(coalesce(dividend, 0), 4w, 1) > 0, sum(coalesce(dividend, 0), 53w, 1), sum(coalesce(dividend, 0), 54w, 1)))))))) / last(if(close > 0, close, missing), 5d)
        title: dividend yield, trailing year
        format: 0.00%
      return_1d:
        expression: if(close > 0, last(if(close > 0, close, missing), 5d) / ago(last(if(close > 0, close, missing), 5d), 1d) - 1, missing)
        title: return, 1 day
        format: 0.00%
      return_1m:
        expression: last(if(close > 0, close, missing), 5d) / ago(last(if(close > 0, close, missing), 5d), 1m) - 1
        title: return, 1 month
        format: 0.0%
      return_1y:
        expression: last(if(close > 0, close, missing), 5d) / ago(last(if(close > 0, close, missing), 5d), 1y) - 1
        title: return, 1 year
        format: 0.0%
      high_52w:
        expression: max(if(close > 0, close, missing), 52w, 1)
        title: 52-week high
        format: '#,##0.00'
      from_high_52w:
        expression: last(if(close > 0, close, missing), 5d) / high_52w - 1
        title: distance from the 52-week high
        format: 0.0%
      rsi:
        expression: 100 * rma(max(if(close > 0, close, missing) - coalesce(ago(if(close > 0, close, missing), 1d), ago(if(close > 0, close, missing), 2d)), 0), 14d) / rma(abs(if(close > 0, close, missing) - coalesce(ago(if(close > 0, close, missing), 1d), ago(if(close > 0, close, missing), 2d))), 14d)
        title: RSI (14)
        format: "0.0"
