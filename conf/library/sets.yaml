# The formulas of `kamaitachi catalog library`.
#
# {name} stands for a role of roles.yaml, a term or a formula. {adjusted name} stands for a role whose column is adjusted for splits,
# by the node or by the vendor. {benchmark} is the key of -benchmark, and {index_close} its close if that is not in the table of prices.
# {same_day name} is a role of another table that has a report for each bar. It is missing without a report of the bar's day, and belongs
# inside a function over time. {zeroed name} is a sparse role whose column has zeros on the days without an event.
# {restated name} is a role that the vendor has adjusted, and {separate name} a role of another table than the prices.
# {as_traded} exists with -adjusted=false. {in_formula} exists in formulas, but not in checks, which read short forms without guards.
#
# Some names depend on the data. {any name} exists if the term of that name is true for a stock, {many name} if it is true for a fifth of
# them, and {most name} for half of them. Only in checks, {applied name} is a formula of the library that the catalog has, and
# {tagged kind} exists if a stock has a tag of that kind.
#
# These names exist in formulas if stocks have the tag currency or reporting_currency. {rate_of kind} is the value of one unit of the
# currency in that tag, in the currency of market_cap. {same_currency} is true if both tags name one currency. {sole_currency} is the
# currency of the prices if they have only one.
#
# {last_action span} exists in formulas if a table has the role unadjusted_action. It is the number of the day of the last such action
# within that span before the stock's latest bar.
#
# A definition is an expression, or a list of alternatives of which the first that has all its columns applies. The long form of an
# alternative has: is (the expression), if and unless (names that must or must not be available), a note or a warning, and unadjusted
# (it reads prices that nothing adjusts for splits).
# A formula may have: in (the role whose table holds it) and span (the bars that it reads). A span in days needs daily bars. A formula
# that reads unadjusted prices is missing while {split_today} is true for a bar of its span. A formula of a set is also missing while
# an unadjusted action follows the first bar of its span, or the day first_bar if it has that key. A helper with by_name reads the dates
# of its own table, so it is never written out.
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
    - if: split_today
      is: "1"
      unadjusted: true
      note: Nothing adjusts {close} for splits, so a figure that needs an adjusted price is missing across a split.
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

  # These find the splits that a figure must not span if its columns are not adjusted. Without ratios, a large step of an adjustment
  # counts as a split. A ratio in another table may be dated on a day without a bar.
  recorded_split: [{if: separate split, is: "last({split}, last 1d)"}, "{split}"]
  is_split: "{split} > 0 and {split} != 1"
  # The close is in this term only to make it step through the bars.
  splits_so_far: coalesce(cumsum(ln({split})), 0) + 0 * coalesce({close}, 0)
  split_today:
    - {if: separate split, is: "abs(change({splits_so_far}, 1d)) > 0.0001"}
    - "{is_split}"
    - abs(change(ln(if({close} > 0, {adj_factor}, missing)), 1d)) > 0.09
    - abs(ln({adj_close_gain} + 1)) > 0.09
    - abs(ln({previous_close} / ago({close}, 1d))) > 0.09
  # The node adjusts the last close for a split even before the first bar of the ex-date.
  split_ahead_of_bars: [{if: split_close, is: "count({is_split}, last 10d) > 0"}]
  filed_across_split: ["count({split_today}, 18m, 1) > 0 or {split_ahead_of_bars}", "count({split_today}, 18m, 1) > 0"]
  plain_count: ["{daily_shares}", "{shares}"]
  count_before_split: last(if({split_today}, ago(if({close} > 0, {plain_count}, missing), 1d), missing), 18m, 1)
  count_ignores_split: "{plain_count} / {count_before_split} between 0.95 and 1.05"
  outdated_count: ["{count_ignores_split} or {split_ahead_of_bars}", "{count_ignores_split}"]
  current_count_only: [{if: in_formula, is: "if({outdated_count}, missing, 1)"}]

  # These guard against unadjusted actions. A formula in a table of statements has no such guard, because it would read a daily table,
  # and yoy of that formula would then step through that table.
  day_number: days(date("1970-01-01"), report_date)
  bar_day: last(if({close} > 0, {day_number}, missing), 5d)
  allows_for_actions: [{unless: adjusted close, is: "{adj_factor}"}, {unless: adjusted close, is: "{adj_close}"}, "{exchange_gain}"]
  filed_across_action: "{last_action 18m} > 0"
  per_share_guard: ["if({filed_across_action}, missing, 1)", "1"]
  payment_guard: ["if({last_action 54w} > 0, missing, 1)", "1"]
  action_count_guard: ["if({last_action 3y} > coalesce({share_count_day}, 0), missing, 1)", "1"]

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
  # An ex-date moves by some days from year to year. So a payment counts until the payment that replaces it, and for at most 54 weeks.
  # The first line serves companies that pay at least every other week, and the next two lines those that pay once a year. For all
  # others, the year begins about 50 weeks before the last ex-date. Nested windows would say this in fewer words, but cost too much.
  payment: coalesce({adjusted dividend}, 0)
  paid_on_bars: >-
    if(count({payment} > 0, 13w, 1) > 6, sum({payment}, 52w, 1),
    if(sum({payment}, 4w, 1) > 0 and sum({payment}, 47w, 1) = sum({payment}, 4w, 1), sum({payment}, 4w, 1),
    if(sum({payment}, 8w, 1) > 0 and sum({payment}, 51w, 1) = sum({payment}, 8w, 1), sum({payment}, 8w, 1),
    if(sum({payment}, 1w, 1) > 0, sum({payment}, 50w, 1), if(sum({payment}, 2w, 1) > 0, sum({payment}, 51w, 1),
    if(sum({payment}, 3w, 1) > 0, sum({payment}, 52w, 1), if(sum({payment}, 4w, 1) > 0, sum({payment}, 53w, 1), sum({payment}, 54w, 1))))))))
  paid_as_events: >-
    if(count({adjusted dividend} > 0, last 13w) > 6, sum({dividend}, last 52w),
    if(sum({dividend}, last 4w) > 0 and sum({dividend}, last 47w) = sum({dividend}, last 4w), sum({dividend}, last 4w),
    if(sum({dividend}, last 8w) > 0 and sum({dividend}, last 51w) = sum({dividend}, last 8w), sum({dividend}, last 8w),
    if(sum({dividend}, last 1w) > 0, sum({dividend}, last 50w), if(sum({dividend}, last 2w) > 0, sum({dividend}, last 51w),
    if(sum({dividend}, last 3w) > 0, sum({dividend}, last 52w), if(sum({dividend}, last 4w) > 0, sum({dividend}, last 53w), sum({dividend}, last 54w))))))))
  paid:
    - {unless: in_formula, is: "last(if({close} > 0, sum({adjusted dividend}, last 1y), missing), 5d)"}
    - {if: separate dividend, is: "last(if({close} > 0, {paid_as_events}, missing), 5d)"}
    - "{paid_on_bars}"
  dividends_known: count({close} > 0 and {zeroed dividend} is missing, 1y, 1) = 0
  reinvested: product({previous} / ({previous} - coalesce({day_dividend}, 0)), 1y, 1)
  # The closes include the dividends already if adj_close never gains on them on an ex-date, as with yfinance's auto_adjust=True.
  adj_close_gain: "{adj_close} / ago({adj_close}, 1d) * ago({close}, 1d) / {close} - 1"
  dividend_factor:
    - if(max(if({day_dividend} > 0, {adj_close_gain} * {close} / {day_dividend}, missing), 5y, 1) < 0.1, 1, {reinvested})
    - "{reinvested}"
  return_with_dividends: (1 + {return_1y}) * {dividend_factor} - 1

  # A quote has no adjusted close, and a factor may arrive after its bar.
  late_adjustment: ["{same_day adj_factor}", {unless: adj_factor, is: "{adj_close}"}]

  # fy(x) would end at the company's fiscal year end.
  new_year: year > ago(year, 1d)
  move:
    - {if: exchange_gain, is: "if({previous_close} > 0, {bar_close} - {previous_close}, missing)", note: *reads_previous_close}
    - "{c} - {previous}"
  day_return: [{if: exchange_gain, is: "{exchange_gain} - 1"}, "{c} / {previous} - 1"]
  # A quote has a last price, but often no high or low.
  top: coalesce(max({h}, {c}), {c}, {h})
  bottom: coalesce(min({l}, {c}), {c}, {l})
  highest: ["max({top}, 52w, 1)", {is: "max({c}, 52w, 1)", note: "Without highs, high_52w is the highest close."}]
  lowest: ["min({bottom}, 52w, 1)", {is: "min({c}, 52w, 1)", note: "Without lows, low_52w is the lowest close."}]

  # The bars of a year are rounded to the usual numbers, so that a holiday more or less does not change the formula.
  bar_rate: if({close} > 0, 365.25 / mean(days(ago(report_date, 1d), report_date), 500d, 200), missing)
  six_day_week: "{bar_rate} between 290 and 335"
  no_holidays: "{bar_rate} between 257 and 270"
  long_holidays: "{bar_rate} between 235 and 247"
  trading_days: [{if: most six_day_week, is: "312"}, {if: most no_holidays, is: "261"}, {if: most long_holidays, is: "243"}, "252"]
  # One table may have both stocks and subjects that trade on all seven days of the week.
  bars_a_year: if(count(days(ago(report_date, 6d), report_date) = 6, 21d, 1) > 0, 365, {trading_days})

  macd_line: ema({c}, 12d) - ema({c}, 26d)
  # ADX reads these eight times in each of its steps, so directional_move has one guard for all of them.
  plain_h: ["{adjusted high}", {unless: adjusted close, is: "{high} * {adjustment}"}]
  plain_l: ["{adjusted low}", {unless: adjusted close, is: "{low} * {adjustment}"}]
  up: change({plain_h}, 1d)
  down: ago({plain_l}, 1d) - {plain_l}
  raw_k: 100 * ({c} - min({bottom}, 9d, 7)) / (max({top}, 9d, 7) - min({bottom}, 9d, 7))
  age: days(report_date, at)
  traded: ["{close} > 0 and {volume} > 0", "{close} > 0"]

  # The benchmark on the stock's own days, so that both returns span the same halt. An index has no adjustment.
  market:
    - is: if({close} > 0, of({benchmark}, if({index_close} > 0, {index_close}, missing)), missing)
      note: The benchmark's prices are {index_close}.
    - {if: same_day adj_factor, unless: adjusted close, is: "of({benchmark}, if({adj_factor} is missing, {bar_close}, {c}))"}
    - {unless: adjusted close, is: "of({benchmark}, coalesce({total_price}, {bar_close}))"}
    - of({benchmark}, {bar_close})

  # A count of 0 is a placeholder. The diluted count fills gaps only if it has the same basis.
  basic_count: [{if: in_formula, is: "if({adjusted shares} > 0, {shares}, missing)"}, "{adjusted shares}"]
  filed_count:
    - {if: restated shares, is: "coalesce({basic_count}, {restated shares_diluted})"}
    - {unless: any_restated_count, is: "coalesce({basic_count}, {adjusted shares_diluted})"}
    - "{basic_count}"
    - {unless: shares, is: "{adjusted shares_diluted}"}
  share_count:
    - {unless: in_formula, is: "{filed_count}"}
    - {unless: in_formula, is: "{shares}"}
    - coalesce({filed_count}, last({filed_count}, 8q))
    - if: outdated_count
      is: "{shares}"
      note: Nothing adjusts {shares} for splits, so market_cap and its ratios are missing from a split until a report has the new count.
    - is: coalesce({shares}, last({shares}, 8q))
      warning: >-
        Nothing adjusts {shares} for splits, so market_cap and its ratios are wrong from a split until the next report.
        Import or feed the split ratios (docs/guides/markets.md#splits), or daily share counts. Then run the library again with -replace.
  unadjusted_count_guard: [{unless: filed_count, is: "{current_count_only}"}, "1"]
  any_restated_count: ["{restated shares}", "{restated shares_diluted}"]
  restated_count: ["{restated shares}", {unless: shares, is: "{restated shares_diluted}"}]
  # A foreign company reports in its own currency and counts ordinary shares, whereas its price is that of a depositary receipt.
  # A check cannot convert a currency before the library is applied, so it skips such a company.
  fx: ["coalesce({fx_rate}, 1)", "{tagged_fx}"]
  tagged_fx:
    - "{statement_rate}"
    - "{applied statement_rate}"
    - {if: tagged reporting_currency, is: 'if(tag("reporting_currency") is missing, 1, missing)'}
    - "1"
  in_sole_currency: tag("currency") is missing and (tag("reporting_currency") is missing or tag("reporting_currency") = {sole_currency})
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
      is: "{current_count_only}"
      note: Splits adjust {close} but not {daily_shares}, so market_cap and its ratios are missing from a split until the count has changed.
    - "{hindsight}"
  # Where the node adjusts both, the last known count fits any later price. Otherwise a price needs the count of its own day.
  node_adjusts_count: [{if: split_close, unless: restated daily_shares, is: "{adjusted daily_shares}"}]
  last_daily_count: [{if: in_formula, is: "coalesce({daily_shares}, last({daily_shares}, 250d))"}]
  daily_cap:
    - {if: node_adjusts_count, is: "{price} * {last_daily_count}"}
    - {if: same_day daily_shares, is: "last({bar_close} * {same_day daily_shares}, 5d) * {daily_count_basis}"}
    - last({bar_close} * {daily_shares}, 5d) * {daily_count_basis}
  computed_cap:
    - if({outvoted_daily_count}, missing, {daily_cap}) * {traded_price_only}
    - "{daily_cap} * {traded_price_only}"
    - {unless: daily_market_cap, is: "{quote} * {listed_shares} * {count_basis}"}
  # Ratios use the market cap in the currency of the price.
  priced_cap: ["{computed_cap}", "{daily_market_cap}"]
  local_cap: [{if: currency_rate, is: "{priced_cap}"}, "{market_cap} / {applied currency_rate}", "{market_cap}"]
  # A blank debt is unknown, and so is the short-term debt of a table that has only the long-term debt.
  debt_of_parts: ["{long_term_debt} + {short_term_debt} + {maturing_debt}", "{long_term_debt} + {short_term_debt}"]
  all_debt: ["coalesce({total_debt}, {debt_of_parts})", "{total_debt}", "{debt_of_parts}"]
  local_ev: "{local_cap} + ({all_debt} - {cash}) / {fx}"

  # A close is not the traded price if the average price of the trades lies outside the day's range on most of the last days.
  # The power of 10 cancels the units of amount and volume.
  average_trade: [{if: adjusted close, is: "{amount} / {adjusted volume}"}, {unless: adjusted close, is: "{amount} / {volume}"}]
  traded_price: "{average_trade} * 10 ^ round(log10({close} / {average_trade}))"
  outside_range: "{traded_price} not between 0.97 * {bar_low} and 1.03 * {bar_high}"
  untraded: count({outside_range}, 5d, 1) >= 3
  ever_untraded: count({untraded}, 3y, 1) > 0
  # An index has an amount and a volume too, but no valuation.
  valued: ["coalesce({used_count}, {eps}) is not missing", "{used_count} is not missing", "{eps} is not missing"]
  unmarked_bar: if({not_as_traded} is missing, 1, missing)
  traded_price_only:
    - {if: in_formula, is: "{traded_price_guard} * {unmarked_bar}"}
    - {if: in_formula, is: "{traded_price_guard}"}
    - "{unmarked_bar}"
    - "1"
  quote: "{price} * {traded_price_only}"

  # Net income per EPS is one witness of the share count. The diluted count, or else the count of the last two years, is another.
  # One witness is no proof, since it may be the wrong value.
  used_count: ["{daily_shares}", {unless: daily_market_cap, is: "{share_count} * {per_receipt}"}]
  diluted_count: "{shares_diluted} * {per_receipt}"
  implied_count: if(abs(ttm({eps})) >= 0.1, abs({earnings_ttm} / ttm({eps})), missing)
  # Filed counts that nothing adjusts cannot judge a daily count, which follows a split at once.
  usual_count: ["median({filed_count}, 8q, 2)", {unless: daily_shares, is: "median({shares}, 8q, 2)"}]
  second_witness: ["coalesce({shares_diluted}, {usual_count}) * {per_receipt}", "{usual_count} * {per_receipt}", "{diluted_count}"]
  outvoted:
    - if: in_formula
      is: "{used_count} / {second_witness} not between 0.2 and 5 and {used_count} / {implied_count} not between 0.2 and 5"
  outvoted_daily_count: [{if: daily_shares, is: "{outvoted}"}]
  income_over_revenue: "{revenue_ttm} > 0 and {earnings_ttm} > {revenue_ttm}"

  pe_of_earnings: if({earnings_ttm} > 0, {local_cap} * {fx} / {earnings_ttm}, missing)
  pe_of_eps: if(ttm({adjusted eps}) > 0, {quote} * {fx} * {eps_basis} / ttm({adjusted eps}), missing)
  pe_of_plain_eps: if(ttm({eps}) > 0, {quote} * {fx} * {eps_basis} / ttm({eps}), missing)
  gross:
    - coalesce(ttm({gross_profit}), {revenue_ttm} - ttm({cost_of_revenue}))
    - ttm({gross_profit})
    - "{revenue_ttm} - ttm({cost_of_revenue})"
  ebitda: ttm({operating_income}) + ttm({depreciation})

# Formulas that belong to no set, and come with the formulas that use them.
helpers:
  - {name: price_scale, title: last close per unit of the adjusted price, format: "0.0000", is: "last({bar_close} / {c}, 5d)"}
  - {name: true_range, title: "true range, in adjusted prices", format: "0.00", span: 1d, is: "max({h}, {previous}) - min({l}, {previous})"}
  - name: directional_move
    title: +DM minus -DM, in adjusted prices
    format: "0.00"
    is: if(min({low}, ago({low}, 1d)) > 0, sign({up} - {down}) * max({up}, {down}, 0), missing)
    span: 1d
  - name: traded_price_guard
    title: 1, or missing if the close is not the traded price
    format: "0"
    is: if({untraded}, missing, 1)
  - name: unadjusted_action_day
    title: day of an unadjusted action, counted from 1970
    format: "0"
    in: unadjusted_action
    by_name: true
    is: if({unadjusted_action} > 0, {day_number}, missing)
  - name: share_count_day
    title: day of the last share count, counted from 1970
    format: "0"
    by_name: true
    is: ["last(if({shares} > 0, {day_number}, missing), 8q)", "last(if({shares_diluted} > 0, {day_number}, missing), 8q)"]
  # A tick does not change the next helpers, so a screen after a tick does not compute them again.
  - name: listed_shares
    title: last known share count
    format: "#,##0M"
    in: close
    is:
      - if({outvoted}, missing, {used_count}) * {unadjusted_count_guard} * {action_count_guard}
      - "{used_count} * {unadjusted_count_guard} * {action_count_guard}"
  - name: currency_rate
    title: value of the price's currency in that of the market cap
    format: "0.0000"
    is: ["if({in_sole_currency}, 1, {rate_of currency})", "{rate_of currency}"]
  - {name: reporting_rate, title: value of the statements' currency in that of the market cap, format: "0.0000", is: "{rate_of reporting_currency}"}
  - name: statement_rate
    title: value of the price's currency in that of the statements
    format: "0.0000"
    is: if(tag("reporting_currency") is missing or {same_currency}, 1, {currency_rate} / {reporting_rate})

sets:
  - name: valuation
    title: market cap, price ratios and dividend yield
    formulas:
      - name: market_cap
        title: market cap
        format: "#,##0M"
        is: ["{priced_cap} * {currency_rate}", "{priced_cap}"]
      - name: pe
        title: P/E
        format: "0.0"
        is:
          - {if: only_eps_restated, is: "{pe_of_earnings}"}
          - if({filed_across_action} or ttm({adjusted eps}) is missing, {pe_of_earnings}, {pe_of_eps})
          - if(ttm({adjusted eps}) is missing, {pe_of_earnings}, {pe_of_eps})
          - "{pe_of_eps} * {per_share_guard}"
          - "{pe_of_earnings}"
          - if: in_formula
            is: if({filed_across_split}, missing, {pe_of_plain_eps}) * {per_share_guard}
            note: Nothing adjusts {eps} for splits, so pe is missing for 18 months after a split.
          - is: "{pe_of_plain_eps} * {per_share_guard}"
            warning: >-
              Nothing adjusts {eps} for splits, so pe is wrong for a year after a split.
              Import or feed the split ratios (docs/guides/markets.md#splits). Then run the library again with -replace.
      - {name: ps, title: P/S, format: "0.00", is: "if({revenue_ttm} > 0, {local_cap} * {fx} / {revenue_ttm}, missing)"}
      - {name: pb, title: P/B, format: "0.00", is: "if({equity} > 0, {local_cap} * {fx} / {equity}, missing)"}
      - {name: price_to_fcf, title: price to free cash flow, format: "0.0", is: "if({fcf_ttm} > 0, {local_cap} * {fx} / {fcf_ttm}, missing)"}
      - {name: enterprise_value, title: enterprise value, format: "#,##0M", is: ["{local_ev} * {currency_rate}", "{local_ev}"]}
      - {name: ev_to_sales, title: EV/sales, format: "0.00", is: "if({revenue_ttm} > 0, {local_ev} * {fx} / {revenue_ttm}, missing)"}
      - {name: ev_to_ebitda, title: EV/EBITDA, format: "0.0", is: "if({ebitda} > 0, {local_ev} * {fx} / {ebitda}, missing)"}
      - name: dividend_yield
        title: dividend yield, trailing year
        format: 0.00%
        is:
          - {if: zeroed dividend, is: "if({dividends_known}, {paid} / {price}, missing) * {payment_guard}"}
          - "{paid} / {price} * {payment_guard}"
          - "{daily_dividend_yield}"
          - ttm({adjusted dividends_per_share}) * {dividend_basis} / {tagged_fx} / {quote} * {per_share_guard}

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
        is: if({revenue_ttm} > 0 and {earnings_ttm} <= {revenue_ttm}, {earnings_ttm} / {revenue_ttm}, missing)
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
        span: 5d
        first_bar: ago({bar_day}, 1d)
        is: # a bar without its close or its factor has moved by an unknown amount, not by 0
          - {if: exchange_gain, is: "{exchange_gain} - 1"}
          - if: late_adjustment
            unless: adjusted close
            is: if({close} > 0 and since({c} > 0, 5d) = 0, {latest} / ago({latest}, 1d) - 1, missing)
          - "if({close} > 0, {latest} / ago({latest}, 1d) - 1, missing)"
      - name: return_1w
        title: return, 1 week
        format: 0.0%
        span: 1w
        is: [{if: exchange_gain, is: "product({exchange_gain}, 1w) - 1"}, "{latest} / ago({latest}, 1w) - 1"]
      - name: return_1m
        title: return, 1 month
        format: 0.0%
        span: 1m
        is: [{if: exchange_gain, is: "product({exchange_gain}, 1m) - 1"}, "{latest} / ago({latest}, 1m) - 1"]
      - name: return_3m
        title: return, 3 months
        format: 0.0%
        span: 3m
        is: [{if: exchange_gain, is: "product({exchange_gain}, 3m) - 1"}, "{latest} / ago({latest}, 3m) - 1"]
      - name: return_6m
        title: return, 6 months
        format: 0.0%
        span: 6m
        is: [{if: exchange_gain, is: "product({exchange_gain}, 6m) - 1"}, "{latest} / ago({latest}, 6m) - 1"]
      - name: return_1y
        title: return, 1 year
        format: 0.0%
        span: 1y
        is: [{if: exchange_gain, is: "product({exchange_gain}, 1y) - 1"}, "{latest} / ago({latest}, 1y) - 1"]
      - name: return_3y
        title: return, 3 years
        format: 0.0%
        span: 3y
        is: [{if: exchange_gain, is: "product({exchange_gain}, 3y) - 1"}, "{latest} / ago({latest}, 3y) - 1"]
      - name: return_ytd
        title: return, year to date
        format: 0.0%
        span: 1y
        first_bar: last(if({new_year}, ago({bar_day}, 1d), missing), 1y)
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
      - name: volatility_1m
        title: volatility, 21 days, annualized
        format: 0.0%
        span: 21d
        is: stdev({day_return}, 21d, 17) * sqrt({bars_a_year})
      - name: volatility_1y
        title: volatility, 252 days, annualized
        format: 0.0%
        span: 252d
        is: stdev({day_return}, 252d, 200) * sqrt({bars_a_year})

  - name: beta
    title: beta against the subject of -benchmark
    formulas:
      - {name: beta_1y, title: "beta, 252 days", format: "0.00", span: 252d, is: "beta({gain} - 1, {market} / ago({market}, 1d) - 1, 252d, 200)"}

  - name: range
    title: 52-week range
    formulas:
      - {name: high_52w, title: 52-week high, format: "#,##0.00", span: 52w, is: "{highest} * {scale}"}
      - {name: low_52w, title: 52-week low, format: "#,##0.00", span: 52w, is: "{lowest} * {scale}"}
      - {name: from_high_52w, title: distance from the 52-week high, format: 0.0%, is: "{latest} * {scale} / {high_52w} - 1"}
      - {name: from_low_52w, title: distance from the 52-week low, format: 0.0%, is: "{latest} * {scale} / {low_52w} - 1"}

  - name: averages
    title: moving averages of price and volume
    formulas:
      - name: sma_20
        title: 20-day average price
        format: "#,##0.00"
        span: 20d
        is: if(ago(report_date, 19d) is missing, missing, mean({c}, 20d, 16)) * {scale}
      - name: sma_50
        title: 50-day average price
        format: "#,##0.00"
        span: 50d
        is: if(ago(report_date, 49d) is missing, missing, mean({c}, 50d, 40)) * {scale}
      - name: sma_200
        title: 200-day average price
        format: "#,##0.00"
        span: 200d
        is: if(ago(report_date, 199d) is missing, missing, mean({c}, 200d, 160)) * {scale}
      - {name: average_volume, title: 63-day average volume, format: "#,##0", span: 63d, is: "mean({v}, 63d, 50) / {scale}"}
      - {name: relative_volume, title: volume to its 63-day average, format: "0.00", is: "last({v}, 5d) / {scale} / {average_volume}"}

  - name: rsi
    title: Wilder's relative strength index
    formulas:
      - {name: rsi, title: RSI (14), format: "0.0", span: 140d, is: "100 * rma(max({move}, 0), 14d) / rma(abs({move}), 14d)"}

  - name: macd
    title: moving average convergence and divergence
    formulas:
      - {name: macd, title: "MACD (12, 26)", format: "0.000", span: 260d, is: "{macd_line} * {scale}"}
      - {name: macd_signal, title: MACD signal (9), format: "0.000", span: 350d, is: "ema({macd_line}, 9d) * {scale}"}
      - {name: macd_histogram, title: MACD minus its signal, format: "0.000", is: "{macd} - {macd_signal}"}

  - name: atr
    title: average true range
    formulas:
      - {name: atr, title: ATR (14), format: "0.00", span: 140d, is: "rma({true_range}, 14d) * {scale}"}

  - name: adx
    title: average directional index
    formulas:
      - {name: plus_di, title: +DI (14), format: "0.0", span: 140d, is: "100 * rma(max({directional_move}, 0), 14d) / rma({true_range}, 14d)"}
      - {name: minus_di, title: -DI (14), format: "0.0", span: 140d, is: "100 * rma(max(-{directional_move}, 0), 14d) / rma({true_range}, 14d)"}
      - name: adx
        title: ADX (14)
        format: "0.0"
        span: 280d
        is: 100 * rma(abs(rma({directional_move}, 14d)) / rma(abs({directional_move}), 14d), 14d)

  - name: bollinger
    title: Bollinger bands
    formulas:
      - {name: bollinger_upper, title: "upper Bollinger band (20, 2)", format: "#,##0.00", is: "{sma_20} + 2 * stdevp({c}, 20d, 16) * {scale}"}
      - {name: bollinger_lower, title: "lower Bollinger band (20, 2)", format: "#,##0.00", is: "{sma_20} - 2 * stdevp({c}, 20d, 16) * {scale}"}

  - name: kdj
    title: stochastic oscillator KDJ
    formulas:
      - {name: kdj_k, title: "K of KDJ (9, 3, 3)", format: "0.0", span: 39d, is: "rma({raw_k}, 3d)"}
      - {name: kdj_d, title: "D of KDJ (9, 3, 3)", format: "0.0", span: 69d, is: "rma({kdj_k}, 3d)"}
      - {name: kdj_j, title: "J of KDJ (9, 3, 3)", format: "0.0", is: "3 * {kdj_k} - 2 * {kdj_d}"}

  # The latest trading day is the latest that most stocks have, so that a few early trades do not cut the list.
  - name: movers
    title: a saved screen of the largest moves of the latest trading day, without halted stocks
    screens:
      - name: movers
        title: largest moves of the latest trading day
        among: "{traded}"
        where: "{age} <= median({age})"
        columns: [report_date, "{close}", "{return_1d}"]
        sort: abs({return_1d})
        limit: 20
