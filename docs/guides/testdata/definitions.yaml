tables:
  finance:
    formulas:
      cash_share: cash / assets
    screens:
      cash_rich:
        where: cash_share > 30%
