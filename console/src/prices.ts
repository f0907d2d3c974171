// Tables of prices, which are recognised by their cadence and the IDs of their indicators.
import { get } from "./api.js"
import { display, indicatorsOf, readable, returnField, returnName, tableOf, type Field, type Scope } from "./fields.ts"
import { periodOf, reportsOf, type Report } from "./history.ts"
import { columnsOf, empty, nameOf, valuesOf } from "./query.js"
import { followsSplits, indicatorNamed, withoutRatios } from "./splits.ts"
import { entryOf } from "./styles.ts"
import type { Indicator, Query, Style, Table, Value } from "./types.ts"
import { t } from "./words.js"

export interface Market {
  table: Table
  close: Indicator
  open?: Indicator
  high?: Indicator
  low?: Indicator
  volume?: Indicator
}

// marketsOf returns the tables of prices that the user may read, daily ones first.
export function marketsOf(catalog: Table[]): Market[] {
  return ["day", "month"].flatMap(cadence => readable(catalog).filter(table => table.cadence === cadence)).flatMap(table => {
    const find = (ids: string) => indicatorsOf(table).find(i => new RegExp(`^(px_?)?(${ids})(_?price|价)?$`, "i").test(i.id))
    const close = find("close|收盘") ?? find("price|last"), adjusted = find("adj.*close"), volume = find("volume|vol|成交量")
    if (close) return [{ table, close, volume, open: find("open|开盘"), high: find("high|最高"), low: find("low|最低") }]
    return adjusted ? [{ table, close: adjusted, volume }] : [] // it would not fit into unadjusted candles
  })
}

// pricesFirst returns the tables that a page may open on, best first. Prices lead, and a daily table with formulas may hold them under
// any name. Rare events and exchange rates have few subjects and few fields, so among equals the larger table wins.
export function pricesFirst(catalog: Table[]): Table[] {
  const used = readable(catalog).filter(table => !table.unused), markets = marketsOf(used).map(market => market.table), plain = withoutRatios(catalog)
  const merits = (table: Table) => {
    const { subjects = 0, formulas = [] } = table, daily = table.cadence === "day"
    if (markets.includes(table)) return [daily ? 3 : 2, 2 * subjects, 1] // it yields only to more than twice its subjects
    if (daily && formulas.length > 0) return [3, subjects, 0]
    return [plain.includes(table) ? 1 : 0, subjects, formulas.length + indicatorsOf(table).length]
  }
  return used.sort((a, b) => merits(b).map((merit, i) => merit - merits(a)[i]).find(Boolean) ?? 0)
}

const stepOf = ({ table }: Market) => table.cadence === "day" ? "1d" : "1m"

// returnColumn is the column of the relative change from the previous price.
export const returnColumn = (market: Market) => ({ name: returnName, of: `${nameOf(market.close.id)} / ago(${nameOf(market.close.id)}, ${stepOf(market)}) - 1` })

const changeNames = /^(quote_return|((day|daily|pct)_?)?(change|chg)(_?(pct|percent|1d))?|涨跌幅)$/i

// quoteColumns finds the columns of a query that have the price and its change, by their expressions or their usual names.
export function quoteColumns({ q, catalog }: Scope): { price?: string; change?: string } {
  const markets = marketsOf(catalog), names = { catalog, table: tableOf(q.table, catalog), columns: columnsOf(q.columns) }
  const compact = (expression: string) => expression.replace(/\s/g, "")
  const columns = (valuesOf(q) as string[]).map(name => {
    const of = names.columns.find(c => c.as === name)?.of ?? name, { entry, table = names.table } = entryOf(of, names) ?? {}
    return { name, id: entry?.id ?? "", market: markets.find(m => m.table === table), expression: entry && "expression" in entry ? entry.expression : of }
  })
  return {
    price: columns.find(({ id, market }) => market && indicatorNamed(market.table, id) === market.close)?.name,
    change: columns.find(({ name, id, market, expression }) => market && (changeNames.test(id || name) || compact(expression) === compact(returnColumn(market).of)))?.name,
  }
}

const idsOf = (m: Market) => [m.close, m.volume, m.open, m.high, m.low].flatMap(i => i ? [i.id] : [])

// quotesOf returns the screen of the latest prices of some subjects. The server computes the changes, so they allow for splits.
export function quotesOf(market: Market, subjects: string[]): Query {
  const [close, ...others] = idsOf(market).map(nameOf), { name, of } = returnColumn(market)
  const columns = [close, `${name} = ${of}`, `quote_change = change(${close}, ${stepOf(market)})`, ...others, "report_date"]
  return { ...empty, kind: "screen", table: market.table.name, subjects: subjects.join(), columns: columns.join(", "), limit: String(subjects.length) }
}

// priceStyle returns the format of the catalog, or else one with enough decimals for a price.
export const priceStyle = ({ close }: Market, price: number): Style => ({ format: close.format || (price >= 1 ? "#,##0.00" : price >= 0.01 ? "0.0000" : "0.00000000") })

// isPrice reports whether an expression names the close, open, high or low of a table of prices.
export function isPrice(expression: string, { q, catalog }: Scope): boolean {
  const found = entryOf(expression, { catalog, table: tableOf(q.table, catalog), columns: [] })
  const indicator = found && indicatorNamed(found.table, found.entry.id)
  if (!indicator) return false
  return marketsOf([found.table]).some(({ close, open, high, low }) => [close, open, high, low].includes(indicator))
}

// withCents returns the style of one price. Without a format, 52 would lack the decimals of 188.50 in the same column.
// From 100,000 upwards no number has decimals.
export function withCents(price: Value, style: Style): Style {
  if (style.format || typeof price !== "number" || Math.abs(price) >= 1e5) return style
  const isShownWhole = display(price, style) === display(price, { format: "#,##0" })
  return isShownWhole ? { ...style, format: "#,##0.00" } : style
}

// quoteFields describes the columns of quotesOf, for prices from the given one upwards.
export function quoteFields(market: Market, price: number): Record<string, Partial<Field>> {
  const style = priceStyle(market, price), named = (i: Indicator | undefined, title: string, more = style) => i && { [i.id]: { ...more, title } }
  return {
    ...named(market.close, t("Price")), ...named(market.open, t("Open")), ...named(market.high, t("High")), ...named(market.low, t("Low")), ...named(market.volume, t("Volume"), {}),
    [returnName]: returnField(), quote_change: { ...style, title: t("Net change"), signed: true }, report_date: { title: t("Date") },
  }
}

export interface Bar {
  day: string
  close: number
  open?: number
  high?: number
  low?: number
  volume?: number
}

// barOf returns the prices of a row. As in a backtest, a value up to 0 is none.
export function barOf(market: Market, day: Value, row: Record<string, Value>): Bar | undefined {
  const value = (i?: Indicator) => i && Number(row[i.id]) > 0 ? Number(row[i.id]) : undefined, close = value(market.close)
  return close ? { day: String(day), close, open: value(market.open), high: value(market.high), low: value(market.low), volume: value(market.volume) } : undefined
}

// pricesOf fetches the reports of a subject in today's shares. Often only the close has the flag per_share.
// The other prices then take the server's factor for the close of their day, so that each candle stays whole.
async function pricesOf(market: Market, subject: string, signal: AbortSignal): Promise<Report[]> {
  const { table, close, open, high, low } = market, unflagged = [open, high, low].flatMap(i => i && !followsSplits(table, i.id) ? [i.id] : [])
  const read = async (ids: string[], more?: object): Promise<Report[]> =>
    (await get("api/v2/period", { body: { table: table.name, subjects: [subject], ids: [...ids, "report_type"], ...more }, signal })).data[0]?.data ?? []
  if (!followsSplits(table, close.id)) return read(idsOf(market))
  const [rows, stored] = await Promise.all([read(idsOf(market), { adjusted: true }), unflagged.length ? read([close.id]) : []])
  const traded = new Map(stored.reverse().map(row => [periodOf(row), Number(row[close.id])]))
  return rows.map(row => {
    const factor = Number(row[close.id]) / (traded.get(periodOf(row)) ?? NaN)
    return { ...row, ...Object.fromEntries(unflagged.map(id => [id, Number(row[id]) * factor])) } as Report
  })
}

// barsOf fetches all prices of a subject, oldest first and one per day, adjusted for the splits up to today.
export async function barsOf(market: Market, subject: string, signal: AbortSignal): Promise<Bar[]> {
  const rows = await pricesOf(market, subject, signal)
  return [...new Map(rows.reverse().flatMap(row => barOf(market, row.end_date, row) ?? []).map(bar => [bar.day, bar])).values()]
}

// filingsOf fetches the declarations of a subject in the quarterly ones of some tables, restatements included.
export async function filingsOf(tables: Table[], subject: string, signal: AbortSignal): Promise<Report[]> {
  const found = await Promise.all(tables.filter(table => !table.cadence).map(table => reportsOf(subject, table.name, ["report_date"], { superseded: true }, signal)))
  return found.flat().filter(r => r.declare_date).sort((a, b) => a.declare_date.localeCompare(b.declare_date))
}
