// Chinese for the titles of the built-in catalog and of the sample data. Any other title is shown as it was written.
export const chineseTitles = new Map(Object.entries({
  "operating income": "营业收益", "net profit of the parent's holders": "归母净利润", "total operating cost": "营业总成本", "net profit": "净利润",
  "operating profit": "营业利润", "total profit": "利润总额", "operating revenue": "营业收入", "earnings per share, basic": "每股收益，基本",
  "earnings per share, diluted": "每股收益，稀释", "dividend per share": "每股股利", "total assets": "总资产", "current assets": "流动资产",
  "current liabilities": "流动负债", "cash and equivalents": "现金及等价物", "equity": "股东权益", "cash flow from operating activities": "经营活动现金流",
  "cash flow from investing activities": "投资活动现金流", "cash flow from financing activities": "筹资活动现金流",
  "property, plant and equipment, net": "固定资产净值", "property, plant and equipment, gross": "固定资产原值", "long-term debt": "长期借款",
  "cost of goods sold": "营业成本", "gross profit": "毛利", "research and development": "研发费用", "selling, general and administrative expense": "销售及管理费用",
  "operating expenses": "营业费用", "earnings before interest, taxes, depreciation and amortisation": "息税折旧摊销前利润", "income tax": "所得税",
  "depreciation and amortisation": "折旧与摊销", "payments for property, plant and equipment": "资本支出", "dividends paid": "已付股利", "change of cash": "现金净增加额",
  "revenue, twelve months": "营业收入，近十二个月", "net income, twelve months": "净利润，近十二个月", "net margin, twelve months": "净利率，近十二个月",
  "operating margin, twelve months": "营业利润率，近十二个月", "revenue growth, year on year": "营收增长，同比", "return on equity, twelve months": "净资产收益率，近十二个月",
  "current ratio": "流动比率", "operating income, twelve months": "营业收益，近十二个月", "net profit, twelve months": "净利润，近十二个月",
  "net profit margin, twelve months": "净利率，近十二个月", "growth of operating income, year on year": "营业收益增长，同比",
  "open": "开盘价", "high": "最高价", "low": "最低价", "close": "收盘价", "volume": "成交量", "price": "价格", "change": "涨跌幅", "market cap": "总市值", "P/E": "市盈率",
  "return, one year": "涨跌幅，近一年", "revenue": "营业收入", "earnings per share": "每股收益", "shares outstanding": "总股本", "cheap and growing": "低估值成长", "top gainers": "涨幅榜",
  "large and profitable": "大型高盈利", "fast growth": "高速增长", "cash generators": "现金流充沛",
}))
