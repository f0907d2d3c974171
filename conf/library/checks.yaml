# The checks of `kamaitachi catalog library`, `kamaitachi check`, imports and feeds. Their templates are those of sets.yaml.
# A check applies if the catalog has its columns. It only warns.
#
#   sets          catalog library runs it with these sets
#   where         the condition of a doubtful stock, on its latest reports
#   on_a_day      a condition that makes a stock doubtful if it holds for any of its bars of the checked days
#   show          the values that a finding prints. Those without columns are left out
#   says, causes  what is wrong, and why it may be. A contradiction does not show which of its values is wrong
#   remedy        what the user can do
#   explained_by  the finding is left out if these checks have named all its stocks
#   sample_if     the sample that follows a write has this check only if this name exists

terms:
  # The checks judge the count that market_cap really uses. An applied formula may have another factor than this run's -role.
  valued_count: coalesce({local_cap} / {price}, {used_count})
  off_diluted: "{valued_count} / {diluted_count} not between 0.2 and 5"
  off_implied: "{valued_count} / {implied_count} not between 0.2 and 5"
  contradicted:
    - coalesce({off_diluted}, {off_implied}) and coalesce({off_implied}, {off_diluted})
    - "{off_implied}"
    - "{off_diluted}"
  usual_volume: median({volume}, 63d, 40)
  shares_traded: "{usual_volume} / {valued_count}"

  # Real news brings trading, and a split that is missing or wrong does not. After a halt, a larger move is ordinary.
  jump_limit: if(days(ago(report_date, 1d), report_date) > 5, 0.6, 0.25)
  # A price that is too high would inflate the turnover, so the volume is valued at the lower of the two prices.
  day_turnover: "{close} * {volume} / max({day_return} + 1, 1)"
  quiet_jump:
    - abs(ln({day_return} + 1)) > {jump_limit} and {day_turnover} < 2 * ago(median({close} * {volume}, 20d, 1), 1d)
    - abs(ln({day_return} + 1)) > 0.6
  previous_price: "{close} / ({day_return} + 1)"
  # Until something adjusts the prices, every split is a jump. The library says that once, so that each import need not.
  returns_in_use: ["{any_adjustment}", "{exchange_gain}", "{applied return_1y}", "{applied rsi}", "{applied sma_20}"]

  day_market_cap: ["{same_day daily_market_cap}", {unless: separate daily_market_cap, is: "{daily_market_cap}"}]
  # If market_cap is the vendor's value, the reported share count is its witness.
  own_cap: [{if: computed_cap, is: "{local_cap}"}, "{price} * {adjusted shares} * {per_receipt}"]
  vendor_cap: [{if: computed_cap, is: "{day_market_cap}"}, {if: daily_market_cap, is: "{local_cap}"}]
  day_pe: ["{same_day vendor_pe}", {unless: separate vendor_pe, is: "{vendor_pe}"}]

checks:
  - name: traded
    sets: [valuation]
    where: "{valued}"
    on_a_day: "{outside_range} and {untraded}"
    show: [{as: close, is: "{close}"}, {as: amount / volume, is: "{average_trade}"}]
    says: the close is not the traded price, which is amount / volume
    causes: the vendor has adjusted the prices (hfq or qfq), so valuations on them are wrong
    remedy: Import the prices as traded, with adjustment factors for the returns.

  - name: shares
    sets: [valuation]
    where: "{contradicted}"
    show: [{as: shares, is: "{valued_count}"}, {as: diluted, is: "{diluted_count}"}, {as: net income / EPS, is: "{implied_count}"}]
    says: the share count contradicts the filing
    causes: >-
      net income or EPS has another unit, as in statements in thousands; or the count has another unit, is that of one class of shares,
      or is a placeholder
    remedy: >-
      Compare the values with the company's true count. Correct the wrong one, or run catalog library with -replace and its unit:
      -role 'amounts=TABLE*FACTOR' for all amounts of a statement, -role 'eps=TABLE.COLUMN*FACTOR' or -role 'shares=TABLE.COLUMN*FACTOR'.

  # A count in thousands agrees with statements in thousands, so only the volume shows it. A single stock may trade that
  # heavily, but not most of a market.
  - name: turnover
    sets: [valuation]
    where: "{shares_traded} > 20 or {shares_traded} > 1 and median({shares_traded}) > 1"
    show: [{as: shares, is: "{valued_count}"}, {as: median daily volume, is: "{usual_volume}"}]
    says: more shares trade on a usual day than the company has
    causes: the share count is in thousands or millions, or the volume is an amount of money
    remedy: >-
      Run catalog library with -replace and the count's unit, -role 'shares=TABLE.COLUMN*FACTOR'. If the statements have that unit too,
      add -role 'amounts=TABLE*FACTOR'.
    explained_by: [shares]

  - name: market-value
    sets: [valuation]
    where: last({own_cap} / {vendor_cap}, 5d) not between 0.67 and 1.5
    show: [{as: price * shares, is: "{own_cap}"}, {as: the vendor's, is: "{daily_market_cap}"}]
    says: the market cap differs from the vendor's
    causes: the prices are adjusted, or a price, a share count or the vendor's value has another unit
    remedy: Import the prices as traded, or run catalog library with -replace and the unit, -role 'ROLE=TABLE.COLUMN*FACTOR'.
    explained_by: [traded, shares]

  - name: vendor-pe
    sets: [valuation]
    where: last(if(min({pe}, {day_pe}) between 0 and 100, {pe} / {day_pe}, missing), 5d) not between 0.5 and 2
    show: [{as: pe, is: "{pe}"}, {as: the vendor's, is: "{vendor_pe}"}]
    says: the P/E differs from the vendor's
    causes: a statement is missing or in another unit, or earnings have the wrong kind (flow or ytd)
    remedy: Import the latest statements, and test their kinds with kamaitachi check -table TABLE -rules kind.
    explained_by: [traded, shares, market-value]

  - name: pe
    sets: [valuation]
    where: "{pe} < 0.5"
    show: [{as: pe, is: "{pe}"}, {as: price, is: "{price}"}, {as: EPS, is: "ttm({eps})"}]
    says: the P/E is below 0.5
    causes: the earnings are of another class of shares, in another currency or unit, or not adjusted for a split
    remedy: Import the price and the earnings of one class of shares in one currency, and record the splits.
    explained_by: [shares, vendor-pe]

  - name: size
    sets: [valuation]
    where: max({pb}, {ps}) < 0.02 or min({pb}, {ps}) > 50
    show: [{as: market_cap, is: "{local_cap}"}, {as: equity, is: "{equity}"}, {as: revenue, is: "{revenue_ttm}"}]
    says: the market cap is out of proportion to both equity and revenue
    causes: the price, the share count or the statements have another unit or currency
    remedy: >-
      Import them in one unit, or run catalog library with -replace and the unit: -role 'amounts=TABLE*FACTOR' for all amounts of a
      statement, or -role 'ROLE=TABLE.COLUMN*FACTOR' for one column.
    explained_by: [traded, shares, market-value]

  - name: yield
    sets: [valuation, returns]
    where: "{dividend_yield} > 0.25"
    show: [{as: dividends of a year, is: "{dividend_yield} * {price}"}, {as: price, is: "{price}"}]
    says: the dividend yield is over 25 %
    causes: the dividends are in cents or another currency, or are totals; a special dividend is no error
    remedy: Import dividends per share in the currency of the price, or run catalog library with -replace -role 'dividend=TABLE.COLUMN*FACTOR'.

  - name: margin
    sets: [margins]
    where: "{income_over_revenue}"
    show: [{as: net income, is: "{earnings_ttm}"}, {as: revenue, is: "{revenue_ttm}"}]
    says: the net income of the trailing year exceeds its revenue
    causes: the revenue is only one of its lines, as is common for banks; a one-off gain is no error
    remedy: Import the total revenue, or run catalog library with -replace -role revenue=TABLE.COLUMN.

  - name: unseen-split
    sets: [valuation, returns, volatility, beta, range, averages, rsi, macd, atr, adx, bollinger, kdj, movers]
    on_a_day: "{split_close} > 0 and abs(ln({gain})) > 0.15 and ln({gain}) / ln({recorded_split}) between 0.75 and 1.25"
    show:
      - {as: ratio, is: "{recorded_split}"}
      - {as: close, is: "{close}"}
      - {as: previous close, is: "ago({close}, 1d) * {recorded_split}"}
    says: the prices do not show a recorded split
    causes: the split was cancelled or has another date, or the vendor has adjusted the prices for it
    remedy: Delete or correct the split, or import the prices as traded.

  # An ex-date may be a day without a bar.
  - name: unadjusted-action
    sets: [valuation, returns, volatility, beta, range, averages, rsi, macd, atr, adx, bollinger, kdj, movers]
    on_a_day: "{close} > 0 and change(sum({unadjusted_action}, last 2w), 1d) > 0"
    show: [{as: close, is: "{close}"}, {as: previous close, is: "ago({close}, 1d)"}]
    says: no split ratio describes a corporate action, so figures across it are missing
    causes: the action is a spin-off or a rights issue, its kind is unknown to the feed, or its ratio is bad
    remedy: >-
      If it is a split, correct its ratio, or take the feed's section from a new feed init. Otherwise only adjustment factors can give
      its returns.

  - name: change
    sets: &price_sets [returns, volatility, beta, range, averages, rsi, macd, atr, adx, bollinger, kdj, movers]
    on_a_day: abs(ln({gain} / (1 + {vendor_change}))) > 0.1
    show: [{as: return in %, is: "100 * ({gain} - 1)"}, {as: the vendor's, is: "100 * {vendor_change}"}]
    says: a day's return differs from the vendor's
    causes: a split, an adjustment factor or the previous bar is missing or wrong
    remedy: Import the stock's bars and its splits or factors again.
    explained_by: [unseen-split]
    sample_if: returns_in_use

  - name: jump
    sets: *price_sets
    on_a_day: "{quiet_jump}"
    show: [{as: close, is: "{close}"}, {as: adjusted previous close, is: "{previous_price}"}]
    says: the adjusted price jumps without heavy trading
    causes: a split is missing, wrong or applied twice, an update is adjusted for a split and the older bars are not, or a close is wrong; a real move is no error
    remedy: Record or correct the split (docs/guides/markets.md#splits), or import the stock's whole history again.
    explained_by: [unseen-split, unadjusted-action, change]
    sample_if: returns_in_use
