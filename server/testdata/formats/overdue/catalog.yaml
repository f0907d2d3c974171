tables:
  estimates:
    cadence: day
    overdue: never
    forecasts: true
    indicators:
      eps: {}
  px:
    cadence: day
    overdue: 30d
    indicators:
      close: {}
    formulas:
      place:
        expression: rank(close)
        fresh: none
