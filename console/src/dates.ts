// The positions of the time sliders, from the tables that a query reads.
import { get } from "./api.js"
import { readable, tableOf } from "./fields.ts"
import { maxReports, type Report } from "./history.ts"
import { useLoaded } from "./hooks.ts"
import { byExpressions, nameOf, screenOf, valuesOf } from "./query.js"
import { namesIn } from "./syntax.ts"
import type { Entry, Query, Row, Table } from "./types.ts"

// tablesRead returns the table of a query, and then those that it reads directly or through formulas.
export function tablesRead(q: Query, catalog: Table[]): Table[] {
  const own = tableOf(q.table, catalog), tables = new Set([own]), seen = new Set<object>()
  const visit = (text: string, home: Table) => {
    for (const { qualifier, name } of namesIn(text)) {
      const table = qualifier ? tableOf(qualifier, catalog) : home, formula = table.formulas?.find(f => f.id === name)
      tables.add(table)
      if (!formula || seen.has(formula)) continue
      seen.add(formula)
      visit(formula.expression, table)
    }
  }
  for (const text of byExpressions(q) ? [q.where, q.among, q.columns, q.sort, q.per] : valuesOf(q).map(nameOf)) visit(text, own)
  return [...tables]
}

// stops returns the last days of every so many months that cover some dates, and then "" for the present.
function stops(dates: string[], months: number): string[] {
  if (dates.length === 0) return [""]
  const sorted = [...dates].sort(), [year, month] = sorted[0].split("-").map(Number), days = []
  for (let m = Math.ceil(month / months) * months; ; m += months) {
    const day = new Date(Date.UTC(year, m, 0)).toISOString().slice(0, 10)
    days.push(day)
    if (day >= sorted.at(-1)!) return [...days, ""]
  }
}

// sample returns the reports of the first rows. If those tell nothing, it adds other subjects of the universe, latest declarations first.
async function sample(table: Table, q: Query, rows: Row[], signal: AbortSignal): Promise<Report[]> {
  const sampleSize = table.cadence === "day" ? 5 : 20 // subjects
  const reportsOf = async (subjects: string[]): Promise<Report[]> => subjects.length === 0 ? []
    : (await get("api/v2/recent", { body: { table: table.name, ids: "report_date", subjects, superseded: true, limit: maxReports }, signal })).data.flatMap((e: { data: Report[] }) => e.data)
  const reports = await reportsOf(rows.slice(0, sampleSize).map(row => row.subject))
  if (reports.some(r => r.declare_date || table.cadence === "day")) return reports
  const others = await get("api/v2/screen", { body: { table: table.name, universe: screenOf(q).universe, fresh: "none", sort: [{ of: "declare_date" }], limit: sampleSize }, signal })
  return reports.concat(await reportsOf(others.data.map((e: Entry) => e.subject.subject)))
}

// useDates loads the stops of both sliders. known is null if nothing that the query reads has a declare date.
export function useDates(q: Query, rows: Row[], catalog: Table[]) {
  const [own, ...others] = tablesRead(q, catalog), filings = readable(others).filter(table => table.cadence !== "day")
  // A formula may read a table that the user may not. The dates of the query's own table then stand in.
  const hidden = others.some(table => table.forbidden)
  return useLoaded(async signal => {
    const reports = await Promise.all([own, ...filings].map(table => sample(table, q, rows, signal))), ends = reports[0].map(r => r.end_date)
    const declared = reports.flat().map(r => r.declare_date).filter(Boolean).concat(hidden ? ends : [])
    return { at: stops(ends, 3), known: declared.length ? stops(declared, 1) : null }
  }, [[own, ...filings].map(table => table.name).join(), hidden, q.topic, q.subjects])
}
