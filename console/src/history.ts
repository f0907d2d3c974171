// The reports of one subject in one table, with their restatements.
import { get } from "./api.js"
import { indicatorsOf } from "./fields.ts"
import { styleOf } from "./styles.ts"
import type { Formula, Indicator, Table } from "./types.ts"

export const maxReports = 1000 // of one request

export type Report = { end_date: string; declare_date: string; report_type: string; period: string } & Record<string, number | string | undefined>

export interface Restatement {
  field: Indicator
  was: Report
  now: Report
}

export interface History {
  fields: (Indicator | Formula)[] // that have a value, formulas first
  reports: Report[] // the latest declaration of each period and type, newest first
  restatements: Restatement[] // newest first
  truncated: boolean
}

export const periodOf = (r: Report) => `${r.end_date} ${r.report_type}`

export async function reportsOf(subject: string, table: string, ids: string[], more: object, signal: AbortSignal): Promise<Report[]> {
  if (ids.length === 0) return []
  return (await get("api/v2/recent", { body: { table, subjects: [subject], ids, limit: maxReports, ...more }, signal })).data[0]?.data ?? []
}

// historyOf fetches a subject's reports.
export async function historyOf(subject: string, table: Table, signal: AbortSignal): Promise<History> {
  const indicators = indicatorsOf(table)
  const formulas = (table.formulas ?? []).map(f => ({ ...f, ...styleOf(f.id, { catalog: [table], table, columns: [] }) }))
  const [declared, computed] = await Promise.all([
    reportsOf(subject, table.name, indicators.map(i => i.id), { superseded: true }, signal), reportsOf(subject, table.name, formulas.map(f => f.id), {}, signal),
  ])
  const latest = new Map<string, Report>(), restatements: Restatement[] = []
  for (const now of [...declared].sort((a, b) => a.declare_date.localeCompare(b.declare_date))) {
    const was = latest.get(periodOf(now))
    if (was) restatements.unshift(...indicators.filter(({ id }) => was[id] !== undefined && was[id] !== now[id]).map(field => ({ field, was, now })))
    latest.set(periodOf(now), now)
  }
  const values = new Map(computed.map(r => [periodOf(r), r]))
  const reports = [...latest.values()].map(r => ({ ...values.get(periodOf(r)), ...r })).sort((a, b) => b.end_date.localeCompare(a.end_date))
  return { fields: [...formulas, ...indicators].filter(f => reports.some(r => typeof r[f.id] === "number")), reports, restatements, truncated: declared.length === maxReports }
}
