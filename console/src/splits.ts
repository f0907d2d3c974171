// Histories that are adjusted for splits.
//
// Period and recent queries return values as stored, and a panel has each value in the shares of its own day. Only a function
// over time reads earlier values in the shares of the query's date, but a column for each of thousands of values is slow.
// So a screen returns the sum and the maximum of a range of days. If both differ from those of the stored values by one factor,
// that factor holds for the whole range. Otherwise the range has a split, and is divided.
// The page never reads the ratios, which may be in a table that the user may not read.
import { get } from "./api.js"
import type { Report } from "./history.ts"
import { nameOf } from "./query.js"
import { unquoted } from "./syntax.ts"
import type { Entry, Indicator, Table } from "./types.ts"

const parts = 6 // into which a range is divided: more parts need fewer round trips, but more work of the server
const tolerance = 1e-9 // relative, for the rounding of sums
const maxSpan = 36525 // days of a window

// indicatorNamed returns the indicator that a name stands for, also through a formula that only renames it.
export function indicatorNamed(table: Table, name: string): Indicator | undefined {
  const formula = table.formulas?.find(f => f.id === name)
  return formula ? indicatorNamed(table, unquoted(formula.expression.trim())) : table.indicators.find(i => i.id === name || i.code === name)
}

// followsSplits reports whether the server adjusts the values of a name.
export function followsSplits(table: Table, name: string): boolean {
  const indicator = indicatorNamed(table, name)
  return !!table.splits && !!(indicator?.per_share || indicator?.shares)
}

// View selects the reports of a history, and the date whose shares it counts: at, else known, else today.
export interface View {
  at?: string
  known?: string
}

// Search is the state of adjustAll.
interface Search {
  table: Table
  ids: string[]
  screen: object // without columns
  day: string // the query's date
  reports: Map<string, Report[]> // by subject; copies, which are adjusted in place
  signal?: AbortSignal
}

// columnsFor returns the sum and the maximum of each indicator over some ascending days.
function columnsFor({ table, ids, day }: Search, days: string[], part: number) {
  const age = Math.ceil((Date.parse(day) - Date.parse(days[0])) / 86400e3) + 366 // the date may be given as a year, which means its end
  const span = age < maxSpan ? Math.max(age, 1) : maxSpan
  return ids.flatMap((id, i) => {
    const values = `if(report_date between date("${days[0]}") and date("${days.at(-1)}"), abs(${nameOf(indicatorNamed(table, id)!.id)}), missing)`
    return ["sum", "max"].map(call => ({ as: `_${call}_${part}_${i}`, of: `${call}(${values}, last ${span}d)` }))
  })
}

// factorOf compares stored reports with the sum and the maximum of their adjusted values. The factor is NaN if the server has none.
function factorOf(reports: Report[], id: string, sum: number, max: number): { factor: number; uniform: boolean } {
  const daily = reports.filter((r, i) => r.end_date !== reports[i - 1]?.end_date) // a window reads the last report of each day
  const values = daily.map(r => Math.abs(Number(r[id] ?? 0))), largest = values.reduce((a, b) => Math.max(a, b), 0)
  const factor = largest ? max / largest : 1
  return { factor, uniform: !largest || isNaN(factor) || Math.abs(factor * values.reduce((a, b) => a + b, 0) - sum) <= tolerance * sum }
}

// scale applies a factor. Without a factor the value is dropped, unless it is dated after the query's date, where windows and splits end.
function scale(report: Report, id: string, factor: number, day: string) {
  if (typeof report[id] !== "number") return
  if (!isNaN(factor)) report[id] *= factor
  else if (report.end_date < day) report[id] = undefined
}

// adjustDays adjusts the reports of some ascending days.
async function adjustDays(search: Search, days: string[]): Promise<void> {
  const size = Math.ceil(days.length / parts), ranges = Array.from({ length: Math.ceil(days.length / size) }, (_, i) => days.slice(i * size, (i + 1) * size))
  const body = { ...search.screen, columns: ranges.flatMap((range, part) => columnsFor(search, range, part)) }
  const rows: Entry[] = (await get("api/v2/screen", { body, signal: search.signal })).data
  await Promise.all(ranges.map((range, part) => {
    const found = [...search.reports].flatMap(([subject, all]) => {
      const data = rows.find(row => row.subject.subject === subject)?.data, reports = all.filter(r => r.end_date >= range[0] && r.end_date <= range.at(-1)!)
      return search.ids.map((id, i) => ({ id, reports, ...factorOf(reports, id, Number(data?.[`_sum_${part}_${i}`]), Number(data?.[`_max_${part}_${i}`] ?? NaN)) }))
    })
    if (range.length > 1 && found.some(({ uniform }) => !uniform)) return adjustDays(search, range)
    for (const { id, reports, factor } of found) reports.forEach(report => scale(report, id, factor, search.day))
  }))
}

// adjustAll takes consecutive reports of a view by subject, and returns them with adjusted values for those ids that follow splits.
export async function adjustAll(table: Table, ids: string[], histories: Map<string, Report[]>, { at, known }: View, signal?: AbortSignal): Promise<Map<string, Report[]>> {
  const adjusted = ids.filter(id => followsSplits(table, id))
  if (adjusted.length === 0) return histories
  const copies = structuredClone(histories), all = [...copies.values()].flat(), day = at || known || new Date().toISOString().slice(0, 10)
  const shared = { table: table.name, universe: { subjects: [...copies.keys()] }, limit: copies.size, ...at && { at }, ...known && { known_at: known } }
  // A window stays within one series of report types, so each type has a search of its own.
  await Promise.all([...new Set(all.map(r => r.report_type))].map(type => {
    const ofType = (reports: Report[]) => reports.filter(r => r.report_type === type)
    const reports = new Map([...copies].map(([subject, history]) => [subject, ofType(history)])), screen = { ...shared, report_types: type }
    return adjustDays({ table, ids: adjusted, screen, day, reports, signal }, [...new Set(ofType(all).map(r => r.end_date))].sort())
  }))
  return copies
}

// adjust is adjustAll for one subject.
export async function adjust(table: Table, ids: string[], subject: string, reports: Report[], view: View, signal?: AbortSignal): Promise<Report[]> {
  return (await adjustAll(table, ids, new Map([[subject, reports]]), view, signal)).get(subject)!
}
