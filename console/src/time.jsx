// The time slider: a ranked table at any date of its reports, as it was known at any date, and why a subject moved.
import { h } from "preact"
import { useEffect, useMemo, useState } from "preact/hooks"
import { get } from "./api.js"
import { Chart } from "./chart.tsx"
import { useDates } from "./dates.ts"
import { brief, describe, display, tableOf } from "./fields.ts"
import { text } from "./format.js"
import { maxReports } from "./history.ts"
import { useNarrow, useRetry } from "./hooks.ts"
import { Trouble } from "./parts.jsx"
import { byExpressions, hasRanks, hindsight, knownDay, plain, requestOf, screenOf, subjectLink, valuesOf } from "./query.js"
import { ofOneType } from "./spark.jsx"
import { followsSplits } from "./splits.ts"
import { fill, t } from "./words.js"

// TimeSlider moves a query through time. A phone folds the sliders under a line with their dates.
export function TimeSlider(props) {
  const narrow = useNarrow(), { at, known } = props.moment
  if (!narrow) return <Sliders {...props} />
  return <details class="dates">
    <summary>{t("Date")} <b>{at || t("newest")}</b>{known && <span> · {t("Known at")} <b>{known === hindsight ? t("now") : known}</b></span>}</summary>
    <Sliders {...props} />
  </details>
}

function Sliders({ q, moment, rows, catalog, move }) {
  const { value: dates, error } = useDates(q, rows, catalog)
  if (!dates) return <div class="time"><Trouble error={error} /></div> // keeps the table from jumping
  // The second slider of a screen follows the first until it is moved. Its last stop then asks for hindsight.
  const shown = { at: moment.at, known: knownDay({ ...q, ...moment }) }, end = { at: "", known: byExpressions(q) && moment.at ? hindsight : "" }
  const slider = (name, field, days, months, last) => {
    const at = shown[field] ? days.findIndex(day => day >= shown[field]) : -1
    return <label>
      <span>{t(name)} <output>{shown[field] || t(last)}</output></span>
      <input type="range" name={field} data-first={days[0]} data-months={months} min={0} max={days.length - 1} value={at < 0 ? days.length - 1 : at} aria-valuetext={shown[field] || t(last)}
        onInput={e => move({ [field]: days[e.currentTarget.value] || end[field] })} />
    </label>
  }
  return <div class="time" role="group" aria-label={t("Move through time")}>
    {slider("Reports up to", "at", dates.at, 3, "newest")}
    {dates.known ? slider("Known at", "known", dates.known, 1, "now") : <span class="dim">{t("These reports have no dates of declaration.")}</span>}
  </div>
}

// ranksOf returns the rank of each subject of an answer.
const ranksOf = answer => new Map(answer.rows.filter(row => row.rank !== null).map(row => [row.subject, row.rank]))

// momentOf names the moment of an answer, by what distinguishes it from another one.
function momentOf(q, other) {
  const known = q.known === other.known ? "" : `${t("Known at")} ${knownDay(q) || t("now")}`
  return [known && q.at === other.at ? "" : q.at || t("newest"), known].filter(Boolean).join(", ")
}

// moveColumn is the column that says how subjects moved since the answer before.
export function moveColumn(before) {
  const was = ranksOf(before)
  const by = row => was.has(row.subject) ? was.get(row.subject) - row.rank : null
  const of = row => row.rank === null ? "" : by(row) === null ? t("entered") : by(row) === 0 ? "" : `${by(row) > 0 ? "▲" : "▼"} ${Math.abs(by(row))}`
  return { title: "±", of, cell: row => <span class={by(row) === null ? "entered" : by(row) > 0 ? "rose" : "fell"}>{of(row)}</span> }
}

// Left lists the subjects that the answer before had and this one has not.
export function Left({ answer, choose }) {
  const now = new Set(answer.rows.map(row => row.subject))
  const gone = answer.before.rows.filter(row => !now.has(row.subject))
  if (gone.length === 0) return null
  return <p class="gone">{t("Left the table")}: {gone.map(row =>
    <button key={row.subject} type="button" class="link" data-left={row.subject} onClick={() => choose(row)}>{row.name || row.subject}{row.rank !== null && ` (${row.rank})`}</button>)}</p>
}

// standing asks how a subject stands in a query.
async function standing(q, subject) {
  const screen = screenOf(q)
  if (!byExpressions(q)) {
    // A ranking may sort by a flow of mixed spans, which a screen accepts only as a column.
    screen.columns = [...new Set([screen.sort[0].of, ...screen.columns || []])]
    delete screen.sort
  }
  const found = await get("api/v2/explain", { body: { ...screen, subject } })
  if (q.kind === "screen" || !q.type) return found
  // A screen takes the newest report of any type, a ranking may want one type: its figures are asked for as such.
  const { path, body } = requestOf({ ...q, kind: "ranking", topic: "", subjects: subject, ids: `${q.ids},report_date,declare_date,report_type` })
  const [row] = (await get(path, { body })).data
  const { report_date, declare_date, report_type } = row?.data || {}
  const data = found.data.filter(part => part.in !== "where").map(part => ({ ...part, value: row?.data[plain(part.expression)], report_date, declare_date, report_type }))
  return { ...found, data, reported: !!row, passes: !!row }
}

// attribute says which tag or other text decided that a condition is satisfied now and was not, or the other way round.
function attribute(was, now) {
  const told = part => typeof part.value === "string" || Array.isArray(part.value)
  const changed = i => was.data[i] && text(was.data[i].value) !== text(now.data[i].value)
  const holder = i => now.data.findLastIndex((part, j) => j < i && part.depth < now.data[i].depth) // the comparison that the text stands in
  const i = now.data.findIndex((part, i) => (told(part) || told(was.data[i] || part)) && changed(i) && changed(holder(i)))
  const shown = part => text(part.value) || t("nothing")
  return i < 0 ? "" : `${now.data[i].expression}: ${shown(now.data[i])} ${t("instead of")} ${shown(was.data[i])}.`
}

// reason says in a sentence what changed between two moments. moved reports whether the subject has another rank.
function reason(was, now, moved, titleOf) {
  if (!was.in_universe) return t("It was not in the universe.")
  if (!now.in_universe) return t("It is not in the universe.")
  if (!was.reported) return t("There was no report that counted.")
  if (!now.reported) return t("There is no report that counts.")
  if (was.passes !== now.passes) return attribute(was, now) || t(now.passes ? "It did not satisfy the condition." : "It does not satisfy the condition.")
  const changed = now.data.map((part, i) => [was.data[i], part]).find(([a, b]) => a && b.report_date && (a.report_date !== b.report_date || a.declare_date !== b.declare_date || a.report_type !== b.report_type))
  if (!changed) {
    const other = now.data.find((part, i) => part.depth === 0 && text(part.value) !== text(was.data[i]?.value)) // such as a mean of all subjects
    if (moved && other) return `${titleOf(other.expression)}: ${text(other.value)} ${t("instead of")} ${text(was.data[now.data.indexOf(other)]?.value)}.`
    return t(moved ? "Its own figures are the same; others moved." : "It did not move.")
  }
  const [a, b] = changed
  if (a.report_date === b.report_date && a.report_type === b.report_type) return `${t("The report was restated")}: ${t("declared")} ${b.declare_date} ${t("instead of")} ${a.declare_date}.`
  return `${t(b.report_date >= a.report_date ? "A newer report counts" : "An older report counts")}: ${b.report_date} ${t("instead of")} ${a.report_date}.`
}

// Why shows what a subject's place comes from, at the moment of an answer and at that of the one before.
export function Why({ answer, row, catalog, indicators, theme, close }) {
  const [found, setFound] = useState(null)
  // A tick waits for the load in progress. If it restarted the load, frequent ticks would let none finish.
  const [explained, setExplained] = useState(row.data)
  const [attempts, setAttempts] = useState(0)
  useRetry(found?.error, () => setAttempts(attempts + 1))
  useEffect(() => { if (found?.explained === explained) setExplained(row.data) }, [found, row.data])
  useEffect(() => {
    let open = true
    const ask = async () => {
      if (!hasRanks(answer.q)) { // nothing to explain
        const id = valuesOf(answer.q).find(v => indicators.includes(v))
        const series = id && await seriesOf(answer.q, catalog, row.subject, id, answer.q.type || row.report.report_type)
        if (open) setFound({ series, explained })
        return
      }
      const [now, was] = await Promise.all([standing(answer.q, row.subject), answer.before && standing(answer.before.q, row.subject)])
      const part = now.data.find(p => p.report_date && indicators.includes(plain(p.expression)))
      const series = part && await seriesOf(answer.q, catalog, row.subject, plain(part.expression), part.report_type)
      if (open) setFound({ now, was, series, explained })
    }
    ask().catch(error => open && setFound({ error, explained }))
    return () => { open = false }
  }, [answer.q, answer.before, row.subject, explained, attempts]) // not for the other rows of a live result
  const report = part => part?.report_date ? `${part.report_date}${part.declare_date ? `, ${t("declared")} ${part.declare_date}` : ""}` : ""
  const styleOf = expression => describe(expression, { q: answer.q, catalog })
  const cell = part => <td class="number" title={part?.value}>{display(part?.value, part && styleOf(part.expression))}</td>
  const label = expression => {
    const { title } = styleOf(expression), written = plain(expression)
    return title === written ? written : <span>{title} <code class="dim">{written}</code></span>
  }
  const all = found?.now?.data || []
  // What the table is sorted by is often one of its columns too: once is enough.
  const parts = all.map((part, i) => ({ ...part, i })).filter(({ i, depth, expression }) => depth > 0 ||
    expression !== "report_date" && all.findIndex(p => p.depth === 0 && plain(p.expression) === plain(expression)) === i) // the date is beside each figure
  const moved = answer.before && ranksOf(answer).get(row.subject) !== ranksOf(answer.before).get(row.subject)
  return <section class="why" aria-label={t("Why")}>
    <div class="bar"><h2>{row.name || row.subject}</h2> {found?.was && <span data-figure="reason">{reason(found.was, found.now, moved, expression => styleOf(expression).title)}</span>}
      <span class="right"><a href={subjectLink(row.subject, answer.q.table)}>{t("Charts and reports")}</a><button type="button" onClick={close}>{t("Close")}</button></span></div>
    <Trouble error={found?.error} />
    {found?.now && <div class="parts"><table class="plain">
      <thead><tr><th scope="col">{t("Expression")}</th>{found.was && <th scope="col" class="number">{momentOf(answer.before.q, answer.q)}</th>}{found.was && <th scope="col">{t("Reports")}</th>}
        <th scope="col" class="number">{momentOf(answer.q, found.was ? answer.before.q : answer.q)}</th><th scope="col">{t("Reports")}</th></tr></thead>
      <tbody>{parts.map(({ i, ...part }) => {
        const now = found.now.data[i], was = found.was?.data[i]
        const moved = found.was && (text(now?.value) !== text(was?.value) || report(now) !== report(was))
        return <tr key={i} class={moved ? "moved" : ""}>
          <td style={{ paddingLeft: `${part.depth * 12}px` }}>{label(part.expression)}</td>
          {found.was && cell(was)}{found.was && <td class="dim">{report(was)}</td>}
          {cell(now)}<td class="dim">{report(now)}</td>
        </tr>
      })}</tbody>
    </table></div>}
    {found?.series && <SeriesChart series={found.series} field={styleOf(found.series.lines[0].name)} theme={theme} />}
  </section>
}

// SeriesChart draws the result of seriesOf under the title of its field, in the current language.
function SeriesChart({ series, field, theme }) {
  const lines = useMemo(() => series.lines.map((line, i) => i === 0 ? { ...line, name: field.title } : line), [series, field.title])
  return <Chart title={`${field.title} (${series.type})`} note={series.note} times={series.times} lines={lines} days theme={theme} height={150} axis={v => brief(v, field)} />
}

// seriesOf returns the reports of a subject as a chart: what counts as a line, what was restated as points.
// A line that is adjusted for splits counts the shares of the query's date, as the table does, and ends there.
async function seriesOf(q, catalog, subject, id, type) {
  const table = tableOf(q.table, catalog), adjusted = followsSplits(table, id, catalog), [day] = [q.at, knownDay(q)].filter(Boolean).sort()
  const body = { ids: id, subjects: subject, ...(type ? { report_type: type } : {}), superseded: true, ...(q.table ? { table: q.table } : {}), ...(knownDay(q) ? { known_at: knownDay(q) } : {}) }
  const [path, range] = adjusted && q.at ? ["api/v2/period", { ids: [id, "report_type"], to: q.at }] : ["api/v2/recent", { limit: maxReports }]
  const all = (await get(path, { body: { ...body, ...range, ...adjusted && { adjusted } } })).data.flatMap(entry => entry.data).slice(0, maxReports)
  const found = ofOneType(all), reports = found.reports.reverse() // oldest first, the newest declaration last
  const times = [...new Set(reports.map(r => r.end_date))].sort()
  const counts = times.map(end => reports.findLast(r => r.end_date === end))
  const restated = times.map(end => reports.find(r => r.end_date === end && !counts.includes(r))?.[id] ?? null)
  const lines = [{ name: id, values: counts.map(r => r[id] ?? null), show: v => display(v, describe(id, { q, catalog })) }]
  if (restated.some(v => v !== null)) lines.push({ name: t("restated"), points: true, values: restated })
  const note = !adjusted ? "" : day ? fill(t("Adjusted for splits up to {0}"), day) : t("Adjusted for splits")
  return { type: found.type, note, times: times.map(end => Date.parse(end) / 1000), lines }
}
