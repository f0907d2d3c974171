// Sparklines: the last reports of the subjects that are in sight.
import { h } from "preact"
import { useRef, useState } from "preact/hooks"
import { get } from "./api.js"
import { useRetry } from "./hooks.ts"
import { dayOf, timeOf } from "./plot.ts"
import { columnsOf, keysOf, knownDay, valuesOf } from "./query.js"

export const points = 12 // reports of a sparkline
const pastDays = 200 // calendar days before a past date in which its daily reports are sought

// ofOneType returns the reports of the type that most of them have: quarters and years are no line.
export function ofOneType(reports) {
  const count = new Map()
  for (const r of reports) count.set(r.report_type, (count.get(r.report_type) || 0) + 1)
  const most = Math.max(...count.values())
  const type = [...count.keys()].find(k => count.get(k) === most)
  return { type, reports: reports.filter(r => r.report_type === type) }
}

// lineOf returns the indicator of a ranked query that its sparklines show: what it is sorted by, or else its first one. null = it has none.
export function lineOf(q, table) {
  const known = name => [...table.indicators, ...table.formulas || []].find(i => i.id === name || i.code === name)?.id
  const names = q.kind === "screen" ? [...keysOf(q.sort), ...columnsOf(q.columns)].map(k => k.of.replace(/^`|`$/g, "")) : [q.field, ...valuesOf(q)]
  return names.map(known).find(Boolean) || null
}

// overYears reports whether a formula is made of twelve-month sums, so that its values of quarterly and annual reports form one line.
function overYears(id, table, depth = 0) {
  const expression = table.formulas?.find(f => f.id === id)?.expression
  const names = expression?.replace(/\bttm\([^()]*\)/g, "").match(/[\p{L}_][\p{L}\p{N}_]*/gu) || []
  return !!expression && depth < 8 && names.every(name => !table.indicators.some(i => i.id === name && i.kind !== "stock") &&
    (!table.formulas.some(f => f.id === name) || overYears(name, table, depth + 1)))
}

// latestOf fetches the latest reports of some subjects. Unless they are adjusted, they may include reports after the date of the query.
async function latestOf(q, id, table, subjects, adjusted) {
  const body = { ids: id, subjects: subjects.join(","), table: table.name, ...(knownDay(q) && { known_at: knownDay(q) }), ...(q.type && { report_type: q.type }) }
  const inPast = table.cadence === "day" && !isNaN(timeOf(q.at)) // the recent reports would not reach that far back
  const bounded = inPast || adjusted && q.at // the end of the range decides which splits count
  const range = bounded ? { ids: [id, "report_type"], ...inPast && { from: dayOf(timeOf(q.at) - pastDays * 86400) }, to: q.at } : { limit: q.at ? 200 : 2 * points }
  return (await get(bounded ? "api/v2/period" : "api/v2/recent", { body: { ...body, ...range, ...adjusted && { adjusted } } })).data
}

// linesOf fetches pairs of a subject and its line, adjusted for the splits up to the date of the query.
async function linesOf(q, id, table, subjects, adjusted) {
  const histories = new Map()
  for (const entry of await latestOf(q, id, table, subjects, adjusted)) {
    const all = entry.data.filter(r => !q.at || r.end_date <= q.at)
    const reports = overYears(id, table) ? all.filter((r, i) => r[id] !== undefined && r.end_date !== all[i - 1]?.end_date) : ofOneType(all).reports
    histories.set(entry.subject.subject, reports.slice(0, points))
  }
  return [...histories].map(([subject, reports]) => [subject, reports.map(r => r[id]).reverse()])
}

// useLines returns the lines by subject, and the function that asks for those of the rows in sight.
// A line is outdated once revision changes. It stays drawn until its successor arrives, so that it does not flicker.
export function useLines(q, id, table, adjusted, revision) {
  const about = JSON.stringify([id, q.table, q.type, q.at, knownDay(q)])
  const cache = useRef({ about: "" })
  const lastSeen = useRef({})
  const [, redraw] = useState(0)
  const [failure, setFailure] = useState(null)
  const see = async (rows, first) => {
    if (!id) return
    if (cache.current.about !== about) cache.current = { about, lines: new Map(), askedAt: new Map() }
    const { lines, askedAt } = cache.current
    // An outdated line that a write moves into sight waits for the next revision. Otherwise a ranking
    // whose rows keep changing places would send a request for each write.
    const renews = lastSeen.current.revision !== revision || lastSeen.current.first !== first
    lastSeen.current = { revision, first, rows }
    const subjects = rows.map(row => row.subject).filter(s => !askedAt.has(s) || renews && askedAt.get(s) !== revision)
    if (subjects.length === 0) return
    for (const subject of subjects) askedAt.set(subject, revision)
    const loaded = await linesOf(q, id, table, subjects, adjusted).then(pairs => new Map(pairs), setFailure)
    if (loaded) setFailure(null)
    // A slow response must not replace that of a later revision.
    for (const subject of subjects.filter(s => askedAt.get(s) === revision)) {
      // After a failure no line is better than an outdated line. The next scroll, revision or retry asks again.
      lines.set(subject, loaded?.get(subject))
      if (!loaded) askedAt.set(subject, null)
    }
    redraw(n => n + 1)
  }
  useRetry(failure, () => {
    const { rows, first } = lastSeen.current
    lastSeen.current = { rows }
    see(rows, first)
  })
  return [cache.current.about === about ? cache.current.lines : new Map(), see]
}

const width = 84, height = 20

// Line draws values from the oldest to the newest. A missing one is a gap.
export function Line({ values }) {
  if (!values) return null
  const known = values.filter(v => typeof v === "number")
  if (known.length < 2) return null
  const low = Math.min(...known), high = Math.max(...known)
  const place = (v, i) => [(2 + i * (width - 5) / (values.length - 1)).toFixed(1), (high === low ? height / 2 : height - 3 - (v - low) / (high - low) * (height - 6)).toFixed(1)]
  let path = "", gap = true
  values.forEach((v, i) => {
    if (typeof v === "number") path += `${gap ? "M" : "L"}${place(v, i)}`
    gap = typeof v !== "number"
  })
  const last = values.findLastIndex(v => typeof v === "number")
  const [x, y] = place(values[last], last)
  return <svg class="line" viewBox={`0 0 ${width} ${height}`} width={width} height={height} aria-hidden="true" data-values={values.join()}><path d={path} /><circle cx={x} cy={y} r="1.8" /></svg>
}
