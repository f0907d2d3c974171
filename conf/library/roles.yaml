# The columns that the formulas of sets.yaml read.
#
#   in      where the column is: prices (the table with the close), daily (any daily table), reports (a quarterly table),
#           or rates (a daily table whose subjects are currencies)
#   flow    it needs the kind flow or ytd
#   stock   -apply may give it the kind stock
#   flag    -apply may give it this flag, per_share or shares, if its values follow the splits. These keys say how that is tested:
#     erratic   its values vary so much that only several splits show it
#     total     it is this role per share, and their quotient is tested
#     like      if its own values show nothing, it counts like this role
#   sparse  most reports have no value
#   spare   if two columns fit equally well, the role has none, and the command does not fail
#   totals  each name of the short form is preceded by its total, so that total_assets wins over assets
#   names   the preferred name first. Case, spaces and punctuation are ignored. The long form of a name has:
#     exact     only case is ignored, also in beside, since the vendor's spelling is the evidence
#     beside    columns that the same table must have
#     tables    the name of the table must contain one of these texts
#     scale     the factor from the vendor's unit to shares, units of currency or a fraction
#     adjusted  the vendor has adjusted the values for splits; for the close, this covers its whole table
#     note      a remark for the generated file
#
# A name of a price, a volume, a split ratio or revenue must also be in ingest/detect/colkind/words.ini, which says what names mean.
# A column also has a name of the short form if it has the same words, two or more, in any order.
# The abbreviations at the end of this file are written out first, so px_close is close_price.

- role: close
  in: prices
  flag: per_share
  names:
    - name: close # Yahoo
      beside: [adj_close, dividends, splits]
      adjusted: true
      note: These are Yahoo's columns, so the prices count as adjusted for splits; -adjusted=false -replace says otherwise.
    - name: close # Sharadar
      beside: [closeunadj]
      adjusted: true
      note: These are Sharadar's columns, so the prices count as adjusted for splits; -adjusted=false -replace says otherwise.
    - close
    - s_dq_close
    - 收盘
    - 收盘价
    - close_price
    - px_last
    - price
    - {name: adj_close, adjusted: true}
- {role: open, in: prices, flag: per_share, like: close, names: [open, s_dq_open, 开盘, 开盘价, open_price, px_open]} # only for its flag
- {role: high, in: prices, flag: per_share, like: close, names: [high, s_dq_high, 最高, 最高价, high_price, px_high]}
- {role: low, in: prices, flag: per_share, like: close, names: [low, s_dq_low, 最低, 最低价, low_price, px_low]}
- {role: volume, in: prices, flag: shares, erratic: true, like: close, names: [volume, vol, s_dq_volume, 成交量, px_volume]}
- {role: adj_close, in: prices, names: [adj_close, adjusted_close, closeadj, s_dq_adjclose]} # for splits and dividends
# The exchanges of China publish a previous close that allows for the day's dividend or bonus issue. The previous_close of other markets does not.
- {role: previous_close, in: prices, flag: per_share, like: close, names: [pre_close, s_dq_preclose, 前收盘, 前收盘价]}
- {role: amount, in: prices, names: [amount, s_dq_amount, money, 成交额, 成交金额]} # the value traded, in any unit
- role: vendor_change # the day's return
  in: prices
  names: [{name: pct_chg, scale: 0.01}, {name: s_dq_pctchange, scale: 0.01}, {name: 涨跌幅, scale: 0.01}]
- role: dividend # per share, on the ex-date
  in: daily
  sparse: true
  spare: true
  flag: per_share
  erratic: true
  like: close
  names: [dividends, dividend, div_cash]
- role: split # new shares for each old share, on the ex-date; -apply names it in the setting splits
  in: daily
  sparse: true
  names: [split, splits, stock_splits, split_ratio, split_factor, split_coefficient, {name: ratio, tables: [split, action]}]
- role: unadjusted_action # 1 on the ex-date of an action that no split ratio describes, such as a spin-off
  in: daily
  sparse: true
  names: [unadjusted_action]
- {role: not_as_traded, in: prices, sparse: true, names: [not_as_traded]} # an import marks the bars that stay adjusted for dividends
- {role: adj_factor, in: daily, names: [adj_factor, s_dq_adjfactor, hfq_factor, adjustment_factor, 复权因子]} # cumulative
- role: daily_shares
  in: daily
  flag: shares
  names:
    - {name: total_share, scale: 1e4}
    - {name: tot_shr_today, scale: 1e4}
    - shares_outstanding
    - 总股本
- role: daily_market_cap
  in: daily
  names:
    - {name: total_mv, scale: 1e4}
    - {name: s_val_mv, scale: 1e4}
    - 总市值
    - {name: marketcap, beside: [ev, evebit, evebitda, pb, pe, ps], scale: 1e6} # Sharadar
- role: daily_dividend_yield
  in: daily
  names: [{name: dv_ttm, scale: 0.01}]
- role: vendor_pe # of the trailing year
  in: daily
  spare: true
  names: [pe_ttm, s_val_pe_ttm, {name: pe, beside: [ev, evebit, evebitda, marketcap]}]

- role: rate # the value of one unit of the subject's currency in a base currency
  in: rates
  names: [usd, usd_rate, rate_to_usd, to_usd, usd_per_unit, eur, eur_rate, rate_to_eur, rate, fx_rate, exchange_rate, mid, mid_rate, close]

# In Chinese statements the total adds the income of a group's banks and insurers, whose costs the cost of revenue lacks.
- role: revenue
  in: reports
  flow: true
  totals: true
  names:
    - {name: revenue, beside: [n_income_attr_p]} # Tushare
    - {name: revenue, beside: [oper_cost]}
    - revenue
    - revenues
    - net_revenue
    - net_revenues
    - {name: operating_revenue}
    - {name: oper_rev}
    - {name: operate_income}
    - {name: 营业收入}
    - {name: tot_oper_rev}
    - {name: total_operate_income}
    - {name: 营业总收入}
    - net_sales
    - sales
    - {name: operating_income, beside: [total_operating_cost, operating_profit]} # the default table, where it means revenue unless there is operating_revenue
- role: cost_of_revenue
  in: reports
  flow: true
  totals: true
  names: [cost_of_revenue, cost_of_revenues, cost_of_sales, cost_of_goods_sold, {name: oper_cost}, less_oper_cost, {name: operate_cost}, 营业成本, cor, cogs]
- {role: gross_profit, in: reports, flow: true, names: [gross_profit, gp]}
- {role: operating_income, in: reports, flow: true, names: [operating_profit, operate_profit, oper_profit, 营业利润, operating_income, income_from_operations, opinc]}
- role: net_income # that of the parent's shareholders first
  in: reports
  flow: true
  names: [n_income_attr_p, parent_holder_net_profit, net_profit_excl_min_int_inc, parent_netprofit, 归属于母公司所有者的净利润, 归属于母公司的净利润,
          netinccmn, net_income_common_stockholders, net_income_attributable_to_common_shareholders, net_income_attributable_to_shareholders,
          net_income_attributable_to_parent, net_income, netinc, n_income, net_profit_incl_min_int_inc, net_profit, net_earnings, profit_after_tax,
          净利润, profit]
- role: eps
  in: reports
  flow: true
  flag: per_share
  total: net_income
  like: shares
  names: [eps_diluted, {name: epsdil, exact: true, adjusted: true}, eps_dil, diluted_earnings_per_share, eps, earnings_per_share, eps_basic, basic_eps,
          basic_earnings_per_share, s_fa_eps_basic, 基本每股收益, diluted_eps]
- role: dividends_per_share
  in: reports
  flow: true
  flag: per_share
  erratic: true
  like: eps
  names: [dividends_per_share, dividend_per_share, {name: dps, exact: true, beside: [sharesbas], adjusted: true}, dps, dividend]
- {role: depreciation, in: reports, flow: true, names: [depreciation_and_amortization, depreciation_and_amortisation, depreciation_amortization, depreciation, depamor]}
- role: operating_cash_flow
  in: reports
  flow: true
  names: [operating_cash_flow, cash_flow_op, n_cashflow_act, net_cash_flows_oper_act, netcash_operate, 经营活动产生的现金流量净额, ncfo,
          cash_flow_from_operations, cash_from_operations, cash_flow_from_operating_activities, net_cash_from_operating_activities,
          net_cash_provided_by_operating_activities]
- role: capital_expenditure # of either sign
  in: reports
  flow: true
  names: [capital_expenditure, capital_expenditures, c_pay_acq_const_fiolta, cash_pay_acq_const_fiolta, construct_long_asset, 购建固定资产、无形资产和其他长期资产所支付的现金, capex]

- role: shares
  in: reports
  stock: true
  flag: shares
  names:
    - shares_outstanding
    - shares
    - shares_out
    - common_shares_outstanding
    - total_shares_outstanding
    - number_of_shares
    - share_count
    - {name: sharesbas, exact: true, adjusted: true}
    - shares_bas
    - total_share
    - tot_shr
    - name: share_capital # East Money
      beside: [total_parent_equity]
      note: The share capital counts as the number of shares, which is wrong for the few stocks whose par value is not 1 yuan.
- role: shares_diluted
  in: reports
  flag: shares
  like: shares
  names: [shares_diluted, {name: shareswadil, exact: true, adjusted: true}, shares_wa_dil, weighted_average_diluted_shares,
          diluted_shares_outstanding, diluted_average_shares, weighted_average_diluted_shares_outstanding]
- role: equity # that of the parent's shareholders first
  in: reports
  stock: true
  totals: true
  names: [total_hldr_eqy_exc_min_int, tot_shrhldr_eqy_excl_min_int, total_parent_equity, 归属于母公司股东权益合计, equity_attributable_to_parent,
          stockholders_equity, shareholders_equity, equity]
- {role: assets, in: reports, stock: true, totals: true, names: [assets, 资产总计]}
- {role: liabilities, in: reports, stock: true, totals: true, names: [liabilities, total_liabilities_net_minority_interest, 负债合计]}
- {role: current_assets, in: reports, stock: true, totals: true, names: [current_assets, cur_assets, 流动资产合计, assetsc]}
- {role: current_liabilities, in: reports, stock: true, totals: true, names: [current_liabilities, cur_liab, 流动负债合计, liabilitiesc]}
- {role: total_debt, in: reports, stock: true, totals: true, names: [debt, borrowings, financial_debt]}
- role: long_term_debt
  in: reports
  stock: true
  totals: true
  names: [long_term_debt, long_term_borrowings, non_current_debt, non_current_borrowings, debtnc]
- role: short_term_debt
  in: reports
  stock: true
  totals: true
  names: [current_debt, short_term_debt, current_borrowings, short_term_borrowings, debtc]
- {role: maturing_debt, in: reports, stock: true, names: [current_portion_of_long_term_debt, current_maturities_of_long_term_debt, long_term_debt_current]}
- role: cash
  in: reports
  stock: true
  totals: true
  names: [cash_and_cash_equivalents, cash_and_equivalents, cash, cashneq, money_cap, monetary_cap, monetaryfunds, 货币资金]
- {role: fx_rate, in: reports, spare: true, names: [fxusd]} # units of the statement's currency per unit of the price's currency
- {role: share_factor, in: reports, spare: true, names: [sharefactor]} # listed shares, such as ADRs, per share of the statement

---
# These are the abbreviations in the names of columns. A word with two usual meanings, such as vol
# or qty, does not belong here.
avg: average
cur: current
dil: diluted
liab: liabilities
lt: long term
px: price
rev: revenue
shrs: shares
shs: shares
st: short term
tot: total
wavg: weighted average
wtd: weighted
