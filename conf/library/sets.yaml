# The formulas of `kamaitachi catalog library`.
#
# {name} stands for a role of roles.yaml, a term or a formula. {adjusted name} stands for a role whose column is adjusted for splits,
# by the node or by the vendor. {benchmark} is the key of -benchmark, and {index_close} its close if that is not in the table of prices.
# {same_day name} is a role of another table that has a report for each bar. It is missing without a report of the bar's day, and belongs
# inside a function over time. {zeroed name} is a sparse role whose column has zeros on the days without an event.
# {restated name} is a role that the vendor has adjusted, and {separate name} a role of another table than the prices.
# {recorded_split} is the day's ratio in the column that the table of prices names as its splits. {as_traded} exists with -adjusted=false.
#
# Some names depend on the data. {any name} exists if the term of that name is true for a stock, and {many name} if it is true for a
# fifth of them. {applied name} exists if the catalog has that formula of the library.
#
# A definition is an expression, or a list of alternatives of which the first that has all its columns applies. The long form of an
# alternative has: is (the expression), if and unless (names that must or must not be available), and a note or a warning.
# A flow is the whole argument of ttm or sq, so that the factor of its unit can follow the call.
# A term is written out wherever it is used, and a factor of 1 is dropped. A formula is stored, and used by its name.

terms:
  # Some vendors write 0 on a day without trading. That is no price.
  bar_close: if({close} > 0, {close}, missing)
  bar_high: if({high} > 0, {high}, missing)
  bar_low: if({low} > 0, {low}, missing)
  bar_adj_close: if({adj_close} > 0, {adj_close}, missing)

  # On an ex-date, the factor of the day before would turn a bonus issue into a loss.
  bar_factor: [{if: same_day adj_factor, is: "{same_day adj_factor}"}, "{adj_factor}"]
  # Windows read prices times an adjustment, so that no split distorts them. A result that is a price is multiplied by {scale}.
  adjustment:
    - {if: adjusted close, is: "1"}
    - is: "{bar_factor}"
      note: "{adj_factor} includes dividends, so returns and technical formulas include them too."
    - is: "{adj_close} / {close}"
      note: &reads_adj_close >-
        Returns and technical formulas read {adj_close}, so they include dividends.
        If {close} is adjusted for splits, -adjusted -replace makes them read that.
    - if: found_restated
      is: "1"
      note: The data shows that the vendor has adjusted {close}, so returns and technical formulas read it as it is.
    - if: previous_close
      is: "1"
      warning: >-
        Nothing adjusts {close} for splits, so a split distorts averages, ranges, bands, MACD, ATR, ADX and KDJ. Returns and RSI read
        {previous_close} instead. Import adjustment factors for the others, and run the library again with -replace.
        If the prices are adjusted already, add -adjusted -replace.
    - is: "1"
      warning: >-
        Nothing adjusts {close} for splits, so a split looks like a price move. Import adjustment factors, or set -splits and
        per_share (docs/guides/markets.md#splits), and run the library again with -replace.
        If the prices are adjusted already, add -adjusted -replace.
  bar_adjustment: [{if: adj_close, unless: adj_factor, is: "{bar_adj_close} / {close}", note: *reads_adj_close}, "{adjustment}"]
  scale:
    - {if: adjusted close, is: "1"}
    - {if: total_price, is: "{price_scale}"}
    - "1"
  c:
    - {if: adjusted close, is: "{bar_close}"}
    - {if: adj_close, unless: adj_factor, is: "{bar_adj_close}", note: *reads_adj_close}
    - "{bar_close} * {adjustment}"
  h: ["if({adjusted high} > 0, {high}, missing)", {unless: adjusted close, is: "{bar_high} * {bar_adjustment}"}]
  l: ["if({adjusted low} > 0, {low}, missing)", {unless: adjusted close, is: "{bar_low} * {bar_adjustment}"}]
  v: ["{adjusted volume}", {unless: adjusted close, is: "{volume} / {adjustment}"}]
  total_price: ["{bar_adj_close}", {unless: adjusted close, is: "{bar_close} * {bar_factor}"}]

  # Where nothing else adjusts the prices, the exchange's previous close gives each day's return.
  any_adjustment: ["{adjusted close}", "{adj_factor}", "{adj_close}"]
  exchange_gain:
    - unless: any_adjustment
      is: "{bar_close} / {previous_close}"
      note: &reads_previous_close Returns and RSI read {previous_close}, so they include dividends. A bar that the table lacks loses its move.
  gain: [{if: exchange_gain, is: "{exchange_gain}"}, "{c} / ago({c}, 1d)"]
  log_index: cumsum(ln({exchange_gain}))

  # These tell prices that the vendor has adjusted from prices as traded.
  split_close: [{unless: restated close, is: "{adjusted close}"}]
  split_share: ln(ago({close}, 1d) / {close}) / ln({recorded_split})
  level_at_split: count(abs(ln({recorded_split})) > 0.4 and abs({split_share}) < 0.4, 5y, 1) > 0
  moved_at_split: count(abs(ln({recorded_split})) > 0.4 and {split_share} > 0.6, 5y, 1) > 0
  adj_close_shows_split: count(abs(ln({adj_close_gain} + 1)) > 0.2, 5y, 1) > 0
  known_basis: ["{adjusted close}", "{as_traded}"]
  found_restated:
    - {if: many ever_untraded, unless: known_basis, is: "1"}
    - {if: ignores_splits, unless: known_basis, is: "1"}
  ignores_splits: [{if: any level_at_split, unless: any moved_at_split, is: "1"}]
  found_as_traded: ["{known_basis}", "{adj_factor}", "{any adj_close_shows_split}"]

  # These bridge a report without a close or a factor. last also pairs the close of a halted stock with the factor of the same day.
  price: last({bar_close}, 5d)
  latest: last({c}, 5d)
  previous: coalesce(ago({c}, 1d), ago({c}, 2d))
  latest_total: last({total_price}, 5d)
  total_price_return: "{latest_total} / ago({latest_total}, 1y) - 1"

  # In a column with zeros, a blank dividend is unknown. In any other column it is 0.
  # A table of events shows its latest report on all later days, so a window of calendar days has to pick the day's own.
  day_dividend: [{if: separate dividend, is: "last({adjusted dividend}, last 1d)"}, "{adjusted dividend}"]
  paid:
    - {if: separate dividend, is: "last(if({close} > 0, sum({adjusted dividend}, last 1y), missing), 5d)"}
    - sum(coalesce({adjusted dividend}, 0), 1y, 1)
  dividends_known: count({close} > 0 and {zeroed dividend} is missing, 1y, 1) = 0
  reinvested: product({previous} / ({previous} - coalesce({day_dividend}, 0)), 1y, 1)
  # The closes include the dividends already if adj_close never gains on them on an ex-date, as with yfinance's auto_adjust=True.
  adj_close_gain: "{adj_close} / ago({adj_close}, 1d) * ago({close}, 1d) / {close} - 1"
  dividend_factor:
    - if(max(if({day_dividend} > 0, {adj_close_gain} * {close} / {day_dividend}, missing), 5y, 1) < 0.1, 1, {reinvested})
    - "{reinvested}"
  return_with_dividends: (1 + {return_1y}) * {dividend_factor} - 1

  # fy(x) would end at the company's fiscal year end.
  new_year: year > ago(year, 1d)
  move:
    - {if: exchange_gain, is: "if({previous_close} > 0, {bar_close} - {previous_close}, missing)", note: *reads_previous_close}
    - "{c} - {previous}"
  day_return: [{if: exchange_gain, is: "{exchange_gain} - 1"}, "{c} / {previous} - 1"]
  highest: ["max({h}, 52w, 1)", {is: "max({c}, 52w, 1)", note: "Without highs, high_52w is the highest close."}]
  lowest: ["min({l}, 52w, 1)", {is: "min({c}, 52w, 1)", note: "Without lows, low_52w is the lowest close."}]
  macd_line: ema({c}, 12d) - ema({c}, 26d)
  # ADX reads these eight times in each of its steps, so directional_move has one guard for all of them.
  plain_h: ["{adjusted high}", {unless: adjusted close, is: "{high} * {adjustment}"}]
  plain_l: ["{adjusted low}", {unless: adjusted close, is: "{low} * {adjustment}"}]
  up: change({plain_h}, 1d)
  down: ago({plain_l}, 1d) - {plain_l}
  raw_k: 100 * ({c} - min({l}, 9d, 7)) / (max({h}, 9d, 7) - min({l}, 9d, 7))
  age: days(report_date, at)
  traded: ["{close} > 0 and {volume} > 0", "{close} > 0"]

  # The benchmark on the stock's own days, so that both returns span the same halt. An index has no adjustment.
  market:
    - is: if({close} > 0, of({benchmark}, if({index_close} > 0, {index_close}, missing)), missing)
      note: The benchmark's prices are {index_close}.
    - {if: same_day adj_factor, unless: adjusted close, is: "of({benchmark}, if({adj_factor} is missing, {bar_close}, {c}))"}
    - {unless: adjusted close, is: "of({benchmark}, coalesce({total_price}, {bar_close}))"}
    - of({benchmark}, {bar_close})

  share_count: # The diluted count fills gaps only if it has the same basis.
    - {if: restated shares, is: "coalesce({shares}, {restated shares_diluted})"}
    - {unless: any_restated_count, is: "coalesce({adjusted shares}, {adjusted shares_diluted})"}
    - "{adjusted shares}"
    - is: "{shares}"
      warning: >-
        Nothing adjusts {shares} for splits, so market_cap and its ratios are wrong from a split until the next report.
        Set -splits and the flag shares on its table (docs/guides/markets.md#splits), or import daily share counts.
        Then run the library again with -replace.
    - "{adjusted shares_diluted}"
  any_restated_count: ["{restated shares}", "{restated shares_diluted}"]
  restated_count: ["{restated shares}", {unless: shares, is: "{restated shares_diluted}"}]
  # A foreign company reports in its own currency and counts ordinary shares, whereas its price is that of a depositary receipt.
  fx: ["coalesce({fx_rate}, 1)", "1"]
  per_receipt: ["coalesce({share_factor}, 1)", "1"]

  # These factors of 1 carry a warning into the formulas that pair a price with a number of shares of another basis.
  hindsight:
    - if: restated close
      is: "1"
      warning: &hindsight >-
        The vendor has adjusted {close} for later splits, so market_cap and the price ratios are wrong at dates before a split,
        unless the reports are adjusted too. For past valuations, import the prices as traded (docs/guides/library.md#what-no-column-shows).
    - {if: found_restated, is: "1", warning: *hindsight}
    - if: adj_close
      unless: found_as_traded
      is: "1"
      warning: >-
        If the vendor has adjusted {close} for later splits, as Yahoo does, market_cap and the price ratios are wrong at dates before a split.
        Import Yahoo's files with the column Stock Splits (actions=True) into a new table.
        If the closes are as traded, add -adjusted=false -replace.
    - "1"
  # A query of a past date cannot see the later splits, so no formula can bring a price as traded to the basis of restated reports.
  restated_prices: ["{restated close}", "{found_restated}"]
  restated_reports:
    - {if: restated_prices, is: "1"}
    - if: found_as_traded
      is: "1"
      warning: >-
        The vendor has adjusted share counts or figures per share for later splits, but {close} is as traded. So the valuations that
        read them are wrong at dates before a split, by its ratio, and after a new split until you import them again.
        For past valuations, import them as filed, and run the library again with -apply -replace.
        If they are as filed already, set -splits and their flags first (docs/guides/markets.md#splits).
    - {if: adj_close, is: "1"}
    - is: "1"
      warning: >-
        The vendor has adjusted share counts or figures per share for later splits. If {close} is as traded, the valuations that read
        them are wrong at dates before a split: import them as filed, and run the library again with -apply -replace.
        If the prices are adjusted too, add -adjusted -replace.
  count_basis: [{if: restated_count, is: "{restated_reports}"}, "{hindsight}"]
  eps_basis: [{if: restated eps, is: "{restated_reports}"}, "{hindsight}"]
  dividend_basis: [{if: restated dividends_per_share, is: "{restated_reports}"}, "1"]
  # Where only the EPS is restated, the market cap and net income give the right P/E at all dates.
  basis_of_restated_eps: ["{restated_prices}", "{restated_count}"]
  only_eps_restated: [{if: restated eps, unless: basis_of_restated_eps, is: "1"}]
  daily_count_basis:
    - {if: restated daily_shares, is: "{restated_reports}"}
    - if: split_close
      unless: adjusted daily_shares
      is: "1"
      warning: >-
        Splits adjust {close} but not {daily_shares}, so market_cap and its ratios are wrong from a split until both have a newer report.
        Set -splits and the flag shares on the table of the share count (docs/guides/markets.md#splits).
    - "{hindsight}"
  computed_cap:
    - {if: same_day daily_shares, is: "last({bar_close} * {same_day daily_shares}, 5d) * {daily_count_basis}"}
    - last({bar_close} * {daily_shares}, 5d) * {daily_count_basis}
    - {unless: daily_market_cap, is: "{price} * {share_count} * {per_receipt} * {count_basis}"}

  # A close is not the traded price if the average price of the trades lies outside the day's range on most of the last days.
  # The power of 10 cancels the units of amount and volume.
  average_trade: [{if: adjusted close, is: "{amount} / {adjusted volume}"}, {unless: adjusted close, is: "{amount} / {volume}"}]
  traded_price: "{average_trade} * 10 ^ round(log10({close} / {average_trade}))"
  outside_range: "{traded_price} not between 0.97 * {bar_low} and 1.03 * {bar_high}"
  untraded: count({outside_range}, 5d, 1) >= 3
  ever_untraded: count({untraded}, 3y, 1) > 0
  # An index has an amount and a volume too, but no valuation.
  valued: ["coalesce({used_count}, {eps}) is not missing", "{used_count} is not missing", "{eps} is not missing"]
  valued_and_untraded: "{valued} and {ever_untraded}"

  # The diluted count, and net income per EPS, are two witnesses of the share count. One is no proof, since it may be the wrong value.
  used_count: ["{daily_shares}", {unless: daily_market_cap, is: "{share_count} * {per_receipt}"}]
  diluted_count: "{shares_diluted} * {per_receipt}"
  implied_count: if(abs(ttm({eps})) >= 0.1, abs({earnings_ttm} / ttm({eps})), missing)
  against_diluted: "{used_count} / {diluted_count} not between 0.2 and 5"
  against_implied: "{used_count} / {implied_count} not between 0.2 and 5"
  outvoted: "{against_diluted} and {against_implied}"
  income_over_revenue: "{revenue_ttm} > 0 and {earnings_ttm} > {revenue_ttm}"

  # A guard costs time in every screen, so it exists only if a stock needs it.
  price_guard: [{if: any valued_and_untraded, is: "{untraded}", note: "Valuations are missing where {close} is not the traded price."}]
  count_guard: [{if: any outvoted, is: "{outvoted}", note: market_cap is missing where two witnesses contradict the share count.}]
  cap_guard: ["{price_guard} or {count_guard}", "{price_guard}", "{count_guard}"]
  quote: [{if: price_guard, is: "if({price_guard}, missing, {price})"}, "{price}"]

  pe_of_earnings: if({earnings_ttm} > 0, {market_cap} * {fx} / {earnings_ttm}, missing)
  pe_of_eps: if(ttm({adjusted eps}) > 0, {quote} * {fx} * {eps_basis} / ttm({adjusted eps}), missing)
  gross:
    - coalesce(ttm({gross_profit}), {revenue_ttm} - ttm({cost_of_revenue}))
    - ttm({gross_profit})
    - "{revenue_ttm} - ttm({cost_of_revenue})"
  ebitda: ttm({operating_income}) + ttm({depreciation})

# Formulas that belong to no set, and come with the formulas that use them.
helpers:
  - {name: price_scale, title: last close per unit of the adjusted price, format: "0.0000", is: "last({bar_close} / {c}, 5d)"}
  - {name: true_range, title: "true range, in adjusted prices", format: "0.00", is: "max({h}, {previous}) - min({l}, {previous})"}
  - name: directional_move
    title: +DM minus -DM, in adjusted prices
    format: "0.00"
    is: if(min({low}, ago({low}, 1d)) > 0, sign({up} - {down}) * max({up}, {down}, 0), missing)

sets:
  - name: valuation
    title: market cap, price ratios and dividend yield
    formulas:
      - name: market_cap
        title: market cap
        format: "#,##0M"
        is:
          - {if: cap_guard, is: "if({cap_guard}, missing, {computed_cap})"}
          - "{computed_cap}"
          - "{daily_market_cap}"
      - name: pe
        title: P/E
        format: "0.0"
        is:
          - {if: only_eps_restated, is: "{pe_of_earnings}"}
          - if(ttm({adjusted eps}) is missing, {pe_of_earnings}, {pe_of_eps})
          - "{pe_of_eps}"
          - "{pe_of_earnings}"
          - is: if(ttm({eps}) > 0, {quote} * {fx} * {eps_basis} / ttm({eps}), missing)
            warning: >-
              Nothing adjusts {eps} for splits, so pe is wrong for a year after a split.
              Import or feed the split ratios, or set -splits and the flag per_share on its table if you have them
              (docs/guides/markets.md#splits). Then run the library again with -replace.
      - {name: ps, title: P/S, format: "0.00", is: "if({revenue_ttm} > 0, {market_cap} * {fx} / {revenue_ttm}, missing)"}
      - {name: pb, title: P/B, format: "0.00", is: "if({equity} > 0, {market_cap} * {fx} / {equity}, missing)"}
      - {name: price_to_fcf, title: price to free cash flow, format: "0.0", is: "if({fcf_ttm} > 0, {market_cap} * {fx} / {fcf_ttm}, missing)"}
      - name: enterprise_value
        title: market cap plus long-term debt minus cash
        format: "#,##0M"
        is: "{market_cap} + coalesce({long_term_debt}, 0) / {fx} - {cash} / {fx}"
      - {name: ev_to_sales, title: EV/sales, format: "0.00", is: "if({revenue_ttm} > 0, {enterprise_value} * {fx} / {revenue_ttm}, missing)"}
      - {name: ev_to_ebitda, title: EV/EBITDA, format: "0.0", is: "if({ebitda} > 0, {enterprise_value} * {fx} / {ebitda}, missing)"}
      - name: dividend_yield
        title: dividend yield, trailing year
        format: 0.00%
        is:
          - {if: zeroed dividend, is: "if({dividends_known}, {paid} / {price}, missing)"}
          - "{paid} / {price}"
          - "{daily_dividend_yield}"
          - ttm({adjusted dividends_per_share}) * {dividend_basis} / {quote}

  - name: margins
    title: trailing figures, margins and returns on capital
    formulas:
      - {name: revenue_ttm, title: "revenue, trailing year", format: "#,##0M", is: "ttm({revenue})"}
      - {name: earnings_ttm, title: "net income, trailing year", format: "#,##0M", is: "ttm({net_income})"}
      - {name: eps_ttm, title: "EPS, trailing year", format: "0.00", is: "ttm({adjusted eps})"}
      - {name: fcf_ttm, title: "free cash flow, trailing year", format: "#,##0M", is: "ttm({operating_cash_flow}) - abs(ttm({capital_expenditure}))"}
      - {name: gross_margin, title: gross margin, format: 0.0%, is: "if({revenue_ttm} > 0, {gross} / {revenue_ttm}, missing)"}
      - {name: operating_margin, title: operating margin, format: 0.0%, is: "if({revenue_ttm} > 0, ttm({operating_income}) / {revenue_ttm}, missing)"}
      - name: net_margin
        title: net margin
        format: 0.0%
        is:
          - if: any income_over_revenue
            is: if({revenue_ttm} > 0 and {earnings_ttm} <= {revenue_ttm}, {earnings_ttm} / {revenue_ttm}, missing)
            note: net_margin is missing where net income exceeds revenue.
          - if({revenue_ttm} > 0, {earnings_ttm} / {revenue_ttm}, missing)
      - {name: return_on_equity, title: return on equity, format: 0.0%, is: "if({equity} > 0, {earnings_ttm} / {equity}, missing)"}
      - {name: return_on_assets, title: return on assets, format: 0.0%, is: "if({assets} > 0, {earnings_ttm} / {assets}, missing)"}

  - name: growth
    title: growth of revenue and earnings
    formulas:
      - {name: revenue_growth, title: "revenue growth, trailing year", format: 0.0%, is: "yoy({revenue_ttm})"}
      - {name: earnings_growth, title: "net income growth, trailing year", format: 0.0%, is: "yoy({earnings_ttm})"}
      - {name: eps_growth, title: "EPS growth, trailing year", format: 0.0%, is: "yoy({eps_ttm})"}
      - {name: revenue_growth_q, title: "revenue growth, last quarter on a year ago", format: 0.0%, is: "yoy(sq({revenue}))"}
      - {name: earnings_growth_q, title: "net income growth, last quarter on a year ago", format: 0.0%, is: "yoy(sq({net_income}))"}
      - {name: revenue_growth_3y, title: "annual revenue growth, 3 years", format: 0.0%, is: "cagr({revenue_ttm}, 3y)"}
      - {name: revenue_growth_5y, title: "annual revenue growth, 5 years", format: 0.0%, is: "cagr({revenue_ttm}, 5y)"}
      - {name: eps_growth_5y, title: "annual EPS growth, 5 years", format: 0.0%, is: "cagr({eps_ttm}, 5y)"}

  - name: debt
    title: liquidity and leverage
    formulas:
      - name: current_ratio
        title: current assets to current liabilities
        format: "0.00"
        is: if({current_liabilities} > 0, {current_assets} / {current_liabilities}, missing)
      - {name: lt_debt_to_equity, title: long-term debt to equity, format: "0.00", is: "if({equity} > 0, {long_term_debt} / {equity}, missing)"}
      - {name: liabilities_to_assets, title: liabilities to assets, format: 0.0%, is: "if({assets} > 0, {liabilities} / {assets}, missing)"}

  - name: returns
    title: returns over periods and of the year to date, and total return
    formulas:
      - name: return_1d
        title: return, 1 day
        format: 0.00%
        is: # a bar without its factor has moved by an unknown amount, not by 0
          - {if: exchange_gain, is: "if({close} > 0, {exchange_gain} - 1, 0)"}
          - if: same_day adj_factor
            unless: adjusted close
            is: if(since({close} > 0, 5d) = since({c} > 0, 5d), {latest} / ago({latest}, 1d) - 1, missing)
          - "{latest} / ago({latest}, 1d) - 1"
      - name: return_1w
        title: return, 1 week
        format: 0.0%
        is: [{if: exchange_gain, is: "product({exchange_gain}, 1w) - 1"}, "{latest} / ago({latest}, 1w) - 1"]
      - name: return_1m
        title: return, 1 month
        format: 0.0%
        is: [{if: exchange_gain, is: "product({exchange_gain}, 1m) - 1"}, "{latest} / ago({latest}, 1m) - 1"]
      - name: return_3m
        title: return, 3 months
        format: 0.0%
        is: [{if: exchange_gain, is: "product({exchange_gain}, 3m) - 1"}, "{latest} / ago({latest}, 3m) - 1"]
      - name: return_6m
        title: return, 6 months
        format: 0.0%
        is: [{if: exchange_gain, is: "product({exchange_gain}, 6m) - 1"}, "{latest} / ago({latest}, 6m) - 1"]
      - name: return_1y
        title: return, 1 year
        format: 0.0%
        is: [{if: exchange_gain, is: "product({exchange_gain}, 1y) - 1"}, "{latest} / ago({latest}, 1y) - 1"]
      - name: return_3y
        title: return, 3 years
        format: 0.0%
        is: [{if: exchange_gain, is: "product({exchange_gain}, 3y) - 1"}, "{latest} / ago({latest}, 3y) - 1"]
      - name: return_ytd
        title: return, year to date
        format: 0.0%
        is:
          - {if: exchange_gain, is: "exp({log_index} - last(if({new_year}, ago({log_index}, 1d), missing), 1y)) - 1"}
          - "{latest} / last(if({new_year}, {previous}, missing), 1y) - 1"
      - name: total_return_1y
        title: return with dividends, 1 year
        format: 0.0%
        is: # adj_close comes last, since an update of a few days leaves its history out of date
          - {if: exchange_gain, is: "{return_1y}"}
          - {if: zeroed dividend, is: "if({dividends_known}, {return_with_dividends}, {total_price_return})"}
          - {if: zeroed dividend, is: "if({dividends_known}, {return_with_dividends}, missing)"}
          - "{return_with_dividends}"
          - "{total_price_return}"

  - name: volatility
    title: annualized standard deviation of daily returns
    formulas:
      - {name: volatility_1m, title: "volatility, 21 days, annualized", format: 0.0%, is: "stdev({day_return}, 21d, 17) * sqrt(252)"}
      - {name: volatility_1y, title: "volatility, 252 days, annualized", format: 0.0%, is: "stdev({day_return}, 252d, 200) * sqrt(252)"}

  - name: beta
    title: beta against the subject of -benchmark
    formulas:
      - {name: beta_1y, title: "beta, 252 days", format: "0.00", is: "beta({gain} - 1, {market} / ago({market}, 1d) - 1, 252d, 200)"}

  - name: range
    title: 52-week range
    formulas:
      - {name: high_52w, title: 52-week high, format: "#,##0.00", is: "{highest} * {scale}"}
      - {name: low_52w, title: 52-week low, format: "#,##0.00", is: "{lowest} * {scale}"}
      - {name: from_high_52w, title: distance from the 52-week high, format: 0.0%, is: "{latest} * {scale} / {high_52w} - 1"}
      - {name: from_low_52w, title: distance from the 52-week low, format: 0.0%, is: "{latest} * {scale} / {low_52w} - 1"}

  - name: averages
    title: moving averages of price and volume
    formulas:
      - {name: sma_20, title: 20-day average price, format: "#,##0.00", is: "mean({c}, 20d, 16) * {scale}"}
      - {name: sma_50, title: 50-day average price, format: "#,##0.00", is: "mean({c}, 50d, 40) * {scale}"}
      - {name: sma_200, title: 200-day average price, format: "#,##0.00", is: "mean({c}, 200d, 160) * {scale}"}
      - {name: average_volume, title: 63-day average volume, format: "#,##0", is: "mean({v}, 63d, 50) / {scale}"}
      - {name: relative_volume, title: volume to its 63-day average, format: "0.00", is: "last({v}, 5d) / {scale} / {average_volume}"}

  - name: rsi
    title: Wilder's relative strength index
    formulas:
      - {name: rsi, title: RSI (14), format: "0.0", is: "100 * rma(max({move}, 0), 14d) / rma(abs({move}), 14d)"}

  - name: macd
    title: moving average convergence and divergence
    formulas:
      - {name: macd, title: "MACD (12, 26)", format: "0.000", is: "{macd_line} * {scale}"}
      - {name: macd_signal, title: MACD signal (9), format: "0.000", is: "ema({macd_line}, 9d) * {scale}"}
      - {name: macd_histogram, title: MACD minus its signal, format: "0.000", is: "{macd} - {macd_signal}"}

  - name: atr
    title: average true range
    formulas:
      - {name: atr, title: ATR (14), format: "0.00", is: "rma({true_range}, 14d) * {scale}"}

  - name: adx
    title: average directional index
    formulas:
      - {name: plus_di, title: +DI (14), format: "0.0", is: "100 * rma(max({directional_move}, 0), 14d) / rma({true_range}, 14d)"}
      - {name: minus_di, title: -DI (14), format: "0.0", is: "100 * rma(max(-{directional_move}, 0), 14d) / rma({true_range}, 14d)"}
      - {name: adx, title: ADX (14), format: "0.0", is: "100 * rma(abs(rma({directional_move}, 14d)) / rma(abs({directional_move}), 14d), 14d)"}

  - name: bollinger
    title: Bollinger bands
    formulas:
      - {name: bollinger_upper, title: "upper Bollinger band (20, 2)", format: "#,##0.00", is: "{sma_20} + 2 * stdevp({c}, 20d, 16) * {scale}"}
      - {name: bollinger_lower, title: "lower Bollinger band (20, 2)", format: "#,##0.00", is: "{sma_20} - 2 * stdevp({c}, 20d, 16) * {scale}"}

  - name: kdj
    title: stochastic oscillator KDJ
    formulas:
      - {name: kdj_k, title: "K of KDJ (9, 3, 3)", format: "0.0", is: "rma({raw_k}, 3d)"}
      - {name: kdj_d, title: "D of KDJ (9, 3, 3)", format: "0.0", is: "rma({kdj_k}, 3d)"}
      - {name: kdj_j, title: "J of KDJ (9, 3, 3)", format: "0.0", is: "3 * {kdj_k} - 2 * {kdj_d}"}

  - name: movers
    title: a saved screen of the largest moves of the latest trading day, without halted stocks
    screens:
      - name: movers
        title: largest moves of the latest trading day
        among: "{traded}"
        where: "{age} = min({age})"
        columns: [report_date, "{close}", "{return_1d}"]
        sort: abs({return_1d})
        limit: 20
