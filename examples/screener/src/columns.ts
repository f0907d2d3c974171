// The columns of catalog.yaml that a customer can show, filter and sort by.
import type { Row } from "kamaitachi"

type Format = (value: Row["data"][string] | undefined, currency?: string) => string

export interface Column {
  title: string
  kind: "number" | "date" | "set" | "text"
  format: Format
  /** The unit in which the customer types a bound, and its power of ten. */
  unit?: [label: string, exponent: number]
  choices?: string[]
}

const missing = "–"
const number = (digits: number, options?: Intl.NumberFormatOptions): Format => (value, currency = "USD") =>
  typeof value !== "number" ? missing
    : value.toLocaleString("en", { minimumFractionDigits: digits, maximumFractionDigits: digits, signDisplay: "negative", currency, ...options })

export const price = number(2, { style: "currency" })
export const amount = number(1, { style: "currency", notation: "compact" })
export const change = number(2, { style: "percent", signDisplay: "exceptZero" })
export const day: Format = value => value ? new Date(String(value)).toLocaleDateString("en", { dateStyle: "medium", timeZone: "UTC" }) : missing

export const exchanges: Record<string, string> = { XNYS: "New York", XETR: "Frankfurt", XSHG: "Shanghai" }
const sectors = ["Communications", "Consumer cyclicals", "Consumer staples", "Energy", "Financials", "Health care", "Industrials", "Materials",
  "Real estate", "Technology", "Utilities"]

const text: Format = value => String(value ?? missing)
const ratio = (title: string): Column => ({ title, kind: "number", format: number(1) })
const percent = (title: string, format = number(1, { style: "percent" })): Column => ({ title, kind: "number", format, unit: ["%", -2] })

// Amounts in a stock's own currency are left out, since they cannot be compared.
const definitions = {
  name: { title: "Company", kind: "text", format: text },
  return_1d: percent("Change", change),
  market_cap_usd: { title: "Market cap (USD)", kind: "number", format: amount, unit: ["billions", 9] },
  price_usd: { title: "Price (USD)", kind: "number", format: price },
  volume: { title: "Volume", kind: "number", format: number(1, { notation: "compact" }), unit: ["thousands", 3] },
  pe: ratio("P/E"),
  pb: ratio("P/B"),
  dividend_yield: percent("Dividend yield"),
  revenue_growth: percent("Revenue growth"),
  net_margin: percent("Net margin"),
  return_on_equity: percent("Return on equity"),
  return_1m: percent("1-month return"),
  return_1y: percent("1-year return"),
  from_high_52w: percent("From 52-week high"),
  rsi: ratio("RSI (14)"),
  next_earnings: { title: "Next earnings", kind: "date", format: day },
  sector: { title: "Sector", kind: "set", format: text, choices: sectors },
  exchange: { title: "Exchange", kind: "set", format: value => exchanges[String(value)] ?? text(value), choices: Object.keys(exchanges) },
} satisfies Record<string, Column>

export type ColumnID = keyof typeof definitions
export const columns: Record<ColumnID, Column> = definitions
export const columnIDs = Object.keys(columns) as ColumnID[]
/** The columns that not every list has. */
export const optional = columnIDs.filter(id => id !== "name" && id !== "return_1d") as ColumnID[]

/** What a list selects: the quote, and some optional columns. */
export const select = (shown: ColumnID[] = []) => ["close", "currency", "report_date", "return_1d", ...shown]
/** Returns a close if it is a price. Vendors send 0 for a stock that has no trade. */
export const traded = (close: unknown) => typeof close === "number" && close > 0 ? close : undefined
/** XXX is the ISO code for no currency: an amount without the tag must not look like dollars. */
export const currencyOf = (row: Row) => String(row.data.currency ?? "XXX").replace("fx:", "")
