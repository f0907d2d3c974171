// The screen that a table opens on: a ranking of comparable values, in columns that most subjects have.
import { get } from "./api.js"
import { indicatorsOf, tableOf } from "./fields.ts"
import { marketsOf, quoteColumns, returnColumn, type Market } from "./prices.ts"
import { empty, inQuotes, nameOf, screenOf } from "./query.js"
import { unquoted } from "./syntax.ts"
import type { Indicator, Known, Query, Table, Topic } from "./types.ts"

const maxColumns = 6, maxFormulas = 16, maxIndicators = 256
const batchSize = 32 // candidates that one request counts

// topicsOf returns the topics whose subjects have reports in a table, each with their number.
export async function topicsOf(table: string | undefined, { catalog, topics }: Known): Promise<Topic[]> {
  if (catalog.length < 2 || topics.length === 0) return topics
  const counts = await aggregates({ ...(table && { table }) }, topics.map(({ value }) => `sum(if(topic has ${inQuotes(value)}, 1, 0))`))
  return topics.map((topic, i) => ({ ...topic, subjects: counts[i] ?? 0 })).filter(topic => topic.subjects > 0)
}

// aggregates evaluates functions across the universe of a screen. They may use the screen's own columns.
export async function aggregates(screen: { table?: string; columns?: unknown[] }, expressions: string[], signal?: AbortSignal): Promise<(number | undefined)[]> {
  const columns = [...screen.columns ?? [], ...expressions.map((of, i) => ({ as: `aggregate_${i}`, of }))]
  const [row] = (await get("api/v2/screen", { body: { ...screen, columns, limit: 1 }, signal })).data
  return expressions.map((_, i) => row?.data[`aggregate_${i}`] ?? undefined)
}

// isSummable reports whether an indicator is a flow that ttm sums over twelve months.
const isSummable = ({ kind }: Indicator, table: Table) => (kind === "flow" || kind === "ytd") && (table.cadence ?? "quarter") === "quarter"

// comparableOf returns the expression by which subjects can be compared in an indicator. The reports of a flow may cover different spans.
export const comparableOf = (indicator: Indicator, table: Table) => isSummable(indicator, table) ? `ttm(${nameOf(indicator.id)})` : nameOf(indicator.id)

interface Candidate {
  name: string
  of: string
}

// candidates lists possible columns, best first: formulas, twelve-month sums of flows with the
// indicators that need none, and last the flows as reported, whose spans may differ.
function candidates(table: Table): Candidate[][] {
  const plain = ({ id }: { id: string }) => ({ name: nameOf(id), of: nameOf(id) })
  const indicators = indicatorsOf(table).slice(0, maxIndicators), taken = new Set([...table.indicators, ...table.formulas ?? []].map(e => e.id))
  const summable = indicators.filter(i => isSummable(i, table) && nameOf(i.id) === i.id)
  const comparable = indicators.map(i => summable.includes(i) && !taken.has(`${i.id}_ttm`) ? { name: `${i.id}_ttm`, of: `ttm(${i.id})` } : plain(i))
  return [(table.formulas ?? []).slice(0, maxFormulas).map(plain), comparable, summable.map(plain)]
    .flatMap(group => Array.from({ length: Math.ceil(group.length / batchSize) }, (_, i) => group.slice(i * batchSize, (i + 1) * batchSize)))
}

// populated returns the candidates that at least half as many subjects have as the most common one.
async function populated(q: Query, group: Candidate[]): Promise<Candidate[]> {
  const counts = await aggregates(screenOf(q), group.map(c => `count(${c.of})`)).catch(error => {
    if (error.status === 400 || error.status === 403) return [] // a formula that is too costly, or reads a table that the user may not
    throw error
  })
  const best = Math.max(1, ...counts.map(n => n ?? 0))
  return group.filter((_, i) => (counts[i] ?? 0) >= best / 2)
}

const textOf = (columns: Candidate[]) => columns.map(c => c.name === c.of ? c.of : `${c.name} = ${c.of}`).join(", ")

// withQuote puts the price and its change among the first columns. A formula that leads the columns stays first, as the sort key.
function withQuote(columns: Candidate[], market: Market): Candidate[] {
  const { table } = market, close = nameOf(market.close.id)
  const { price, change } = quoteColumns({ q: { ...empty, kind: "screen", columns: textOf(columns) }, catalog: [table] })
  const named = (name?: string) => columns.find(c => unquoted(c.name) === name)
  const leading = columns.slice(0, 1).filter(c => table.formulas?.some(f => nameOf(f.id) === c.name))
  return [...new Set([...leading, named(price) ?? { name: close, of: close }, named(change) ?? returnColumn(market), ...columns])]
}

// openingOf returns the first screen of a table, or null if it has no values. Without a topic it has all subjects.
export async function openingOf(ref: string, known: Known, topic = ""): Promise<Query | null> {
  const table = tableOf(ref, known.catalog), columns: Candidate[] = []
  if (indicatorsOf(table).length === 0) return null
  const bare = { ...empty, kind: "screen", table: ref, topic }
  for (const group of candidates(table)) {
    if (columns.length < 3) columns.push(...(await populated(bare, group)).filter(c => !columns.some(have => have.of.includes(c.of))))
  }
  if (columns.length === 0) return null
  const [market] = marketsOf([table]), shown = (market ? withQuote(columns, market) : columns).slice(0, maxColumns)
  return { ...bare, columns: textOf(shown), sort: `${shown[0].name} desc` }
}

// firstOpening returns the first screen of the first of some tables that has values.
export async function firstOpening(tables: Table[], known: Known): Promise<Query | null> {
  for (const { name } of tables) {
    const q = await openingOf(name, known)
    if (q) return q
  }
  return null
}
