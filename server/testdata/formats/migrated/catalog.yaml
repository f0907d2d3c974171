tables:
  finance:
    market_zone: Asia/Shanghai
    local_midnights: true
    rows_table: stock_data
  stock_data: {}
