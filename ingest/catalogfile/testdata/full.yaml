exact: true # omitted settings of these tables and indicators are reset to their defaults
tables:
  corp.actions:
    indicators:
      ratio: {}
  px:
    default_report_type: quote
    cadence: day
    series: quote:1m
    market_zone: America/New_York
    local_midnights: true
    keep: 10y
    report_types: [quote]
    amendments: merge
    splits: corp.actions.ratio
    placement: split
    overdue: 30d
    forecasts: true
    calendars:
      shanghai:
        tag: {exchange: Shanghai}
        zone: Asia/Shanghai
        weekdays: mon-fri
        hours: 09:30-11:30, 13:00-15:00
        due: 06:00 +1d
        every: 5m
        closed: ["2027-01-01", 2027-10-01..2027-10-07]
        short:
          "2027-12-31": 09:30-11:30
    indicators:
      close: {code: "0010", kind: stock, per_share: true, title: 收盘价, unit: USD, format: "0.00"}
      volume: {kind: flow, shares: true, format: '#,##0'}
      fee: {unit: USD/share}
    formulas:
      change: close / ago(close, 1d) - 1
      market:
        expression: "mean(\nchange)"
        title: 'Market: mean'
        unit: ratio
        format: 0.0%
        topic: listed
        fresh: 5d
    screens:
      all: {}
      banks:
        selection: {id: sector, topic: listed, subject: A, keyword: bank, match: exact}
        at: ["2024-01-31", "2024-02-29T12:00:00Z"]
        known_at: at+1d
      movers:
        title: Top movers
        where: close > $min and subject in $keys and report_date > $since
        topic: listed
        universe_at: now
        among: close < of("A", close) * 100
        fresh: 5d
        report_types: [quote]
        params: {keys: ["000001", A], min: 1e-3, since: {date: "2020-01-01"}}
        columns:
          - close
          - average = mean(close, 20d)
          - {as: per cent, of: change * 100}
        sort:
          - change desc
          - close asc
        top_per: {by: tag("sector"), limit: 3}
        offset: 1
        limit: 20
      some:
        subjects: ["000001", "null"]
        at: "2024-01-31"
        known_at: "2024-02-01"
