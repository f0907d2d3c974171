// A subject's page: its price, attributes, charts, reports and restatements.
import { Fragment, h } from "preact"
import { useState } from "preact/hooks"
import { Chart, type Line } from "./chart.tsx"
import { useDefinitions } from "./definitions.ts"
import { brief, catalogOf, display, indicatorsOf, readable, reportDateTitle, tableOf, titleOf } from "./fields.ts"
import { historyOf, maxReports, periodOf, reportsOf, type History, type Report, type Restatement } from "./history.ts"
import { useLoaded } from "./hooks.ts"
import { useLive } from "./live.ts"
import { LiveState, Marked } from "./marks.tsx"
import { Tabs, Trouble } from "./parts.jsx"
import { timeOf } from "./plot.ts"
import { marketsOf } from "./prices.ts"
import { empty, nameOf } from "./query.js"
import { Quote } from "./quote.tsx"
import { Sheet } from "./sheet.tsx"
import { followsSplits, withoutRatios } from "./splits.ts"
import { ListChoice, Star } from "./star.tsx"
import { lookUp } from "./subjects.jsx"
import type { Formula, Indicator, PageProps, Subject, Table, User } from "./types.ts"
import { fill, t } from "./words.js"

const firstCharts = 4, periodsPerStep = 12

// locate returns a subject, and the tables in which it has reports.
async function locate(key: string, user: User, signal: AbortSignal) {
  const [subject, all]: [Subject | undefined, Table[]] = await Promise.all([lookUp(key, signal), catalogOf(user, signal).then(readable)])
  const found = await Promise.all(all.map(table => reportsOf(key, table.name, indicatorsOf(table).slice(0, 1).map(i => i.id), { limit: 1 }, signal)))
  return { subject, tables: all.filter((_, i) => found[i].length > 0) }
}

export function SubjectPage({ user, theme, hash }: PageProps) {
  const given = new URLSearchParams(hash.split("?")[1]), key = given.get("key") ?? ""
  const [chosen, choose] = useState(given.get("table") ?? "")
  const [revision, setRevision] = useState(0)
  const { value, error } = useLoaded(async signal => key ? locate(key, user, signal) : { subject: undefined, tables: [] }, [key])
  const { catalog: tables } = useDefinitions(value?.tables, user)
  if (!value) return <Trouble error={error} />
  const { subject } = value, table = tableOf(chosen, [...withoutRatios(tables), ...tables]), [market] = marketsOf(tables)
  if (!subject) return <p class="notice" role="alert">{t("There is no subject")} “{key}”</p>
  const labels = [subject.category, subject.listing_date && `${t("Listed")} ${subject.listing_date}`, ...subject.topics ?? [],
    ...Object.entries(subject.tags ?? {}).map(([kind, texts]) => `${kind}: ${texts.join(", ")}`)].filter(Boolean)
  return <div class="document subject">
    <div class="bar">
      <h1>{subject.name || key} {subject.name && subject.name !== key && <small>{key}</small>}</h1>
      <Star subject={key} /><ListChoice />
      <ul class="labels">{labels.map(label => <li key={label}>{label}</li>)}</ul>
    </div>
    {market && <Quote subject={key} market={market} tables={tables} theme={theme} revised={() => setRevision(n => n + 1)} />}
    {tables.length > 1 && <div><Tabs label={t("Table")} value={table.name} change={choose} options={tables.map(({ name }) => [name, name])} /></div>}
    {table ? <Reports key={table.name} subject={key} table={table} tables={tables} revision={revision} theme={theme} /> : <p class="dim">{t("It has no reports.")}</p>}
  </div>
}

function Reports({ subject, table, tables, revision, theme }: { subject: string; table: Table; tables: Table[]; revision: number; theme: string }) {
  const { value: history, error } = useLoaded(signal => historyOf(subject, table, signal), [revision, table])
  const [chosenType, setType] = useState<string | null>(null)
  const [chosenCharts, setCharts] = useState<string[] | null>(null)
  if (!history) return <Trouble error={error} />
  const count = (type: string) => history.reports.filter(r => r.report_type === type).length
  const types = [...new Set(history.reports.map(r => r.report_type))].sort((a, b) => count(b) - count(a)), type = chosenType ?? types[0]
  const reports = history.reports.filter(r => r.report_type === type), fields = history.fields.filter(f => reports.some(r => r[f.id] !== undefined))
  const points = (id: string) => reports.filter(r => r[id] !== undefined).length
  const charts = chosenCharts ?? [...fields].sort((a, b) => points(b.id) - points(a.id)).filter(isFirstVariant).slice(0, firstCharts).map(f => f.id)
  const toggle = (id: string) => setCharts(charts.includes(id) ? charts.filter(other => other !== id) : [...charts, id])
  return <>
    <Latest subject={subject} table={table} history={history} />
    {types.length > 1 && <div><Tabs label={t("Report type")} value={type} change={setType} options={types.map(x => [x, typeName(x)])} /></div>}
    <section class="charts" aria-label={t("Charts")}>
      {fields.filter(f => charts.includes(f.id)).map(f => <Series key={f.id + type} subject={subject} table={table} field={f} adjusted={followsSplits(table, f.id, tables)} reports={reports} history={history} theme={theme} />)}
    </section>
    <Statement table={table} fields={fields} reports={reports} history={history} charts={charts} toggle={toggle} />
    <Restatements table={table} all={history.restatements} />
  </>
}

// isFirstVariant drops "Earnings per share, diluted" after "Earnings per share, basic".
const isFirstVariant = (f: Indicator, i: number, all: Indicator[]) => !f.title || all.findIndex(other => other.title?.split(", ")[0] === f.title!.split(", ")[0]) === i

const typeName = (type: string) => type === "quarter" ? t("quarter") : type === "annual" ? t("annual") : type

// Latest shows the formulas, which are comparable across report types, or else the first indicators, as of the latest report.
// Those of a daily table are live, so that they agree with the price above them.
function Latest({ subject, table, history: { fields, reports: [report] } }: { subject: string; table: Table; history: History }) {
  const known = fields.filter(f => report[f.id] !== undefined), formulas = known.filter(f => "expression" in f), shown = (formulas.length ? formulas : known).slice(0, 6)
  const columns = [...shown.map(f => nameOf(f.id)), "report_date", "declare_date"].join()
  const live = useLive(table.cadence === "day" ? [{ ...empty, kind: "screen", table: table.name, subjects: subject, columns }] : []), values = live.answers[0]?.rows[0]?.data ?? report
  return <section>
    <h2>{t("Latest report")} <small>{values.report_date ?? report.end_date}{values.declare_date && `, ${t("declared")} ${values.declare_date}`}{live.stale && <LiveState state={live.state} stale={live.stale} />}</small></h2>
    <dl class="tiles">{shown.map(f => <div key={f.id}>
      <dt title={f.id}>{titleOf(f)}</dt><dd data-figure={f.id} title={String(values[f.id] ?? "")}><Marked value={values[f.id] ?? "–"} style={f} /></dd>
    </div>)}</dl>
    <Trouble error={live.error} />
  </section>
}

const restatementOf = (history: History, report: Report, id: string) => history.restatements.findLast(r => r.field.id === id && periodOf(r.now) === periodOf(report))

interface SeriesProps {
  subject: string
  table: Table
  field: Indicator | Formula
  adjusted: boolean
  reports: Report[] // of one type
  history: History
  theme: string
}

function Series({ subject, table, field, adjusted, reports, history, theme }: SeriesProps) {
  const options = { adjusted, superseded: !("expression" in field) }, daily = table.cadence === "day"
  const { value, error } = useLoaded(async signal => adjusted ? reportsOf(subject, table.name, [field.id], options, signal) : [], [history])
  const declarationOf = (r: Report) => `${periodOf(r)} ${r.declare_date}`, inShares = new Map([...value ?? []].reverse().map(r => [declarationOf(r), r]))
  const valueOf = (r?: Report) => (r && adjusted ? inShares.get(declarationOf(r)) : r)?.[field.id] as number ?? null
  const oldest = adjusted && !value ? [] : [...reports].reverse(), show = (v: number) => display(v, field)
  const first = oldest.map(r => valueOf(restatementOf(history, r, field.id)?.was))
  const lines: Line[] = [{ name: adjusted ? t("adjusted") : t("reported"), values: oldest.map(valueOf), show, bars: !daily }]
  if (first.some(v => v !== null)) lines.push({ name: t("as first declared"), values: first, show, points: true, tone: 3 })
  const note = adjusted ? t("Adjusted for splits") : ""
  return <div class="card" data-chart={field.id}>
    <Chart title={titleOf(field)} note={note} times={oldest.map(r => timeOf(r.end_date))} lines={lines} days fitted={daily} theme={theme} axis={(v: number) => brief(v, field)} />
    <Trouble error={error} />
  </div>
}

interface StatementProps {
  table: Table
  fields: History["fields"]
  reports: Report[]
  history: History
  charts: string[]
  toggle: (id: string) => void
}

// Statement has one row per indicator and one column per period, newest first, as financial statements do.
function Statement({ table, fields, reports, history, charts, toggle }: StatementProps) {
  const [count, setCount] = useState(periodsPerStep)
  const shown = reports.slice(0, count)
  const cell = (r: Report, f: Indicator | Formula) => {
    const restated = restatementOf(history, r, f.id)
    return <td key={r.end_date} class={restated ? "number restated" : "number"} title={`${r[f.id] ?? ""}${restated ? `; ${t("as first declared")}: ${restated.was[f.id]}` : ""}`}>{display(r[f.id], f)}</td>
  }
  return <section>
    <h2>{t("Reports")} <small>{!!table.splits && t("As reported, without later splits.")} {t("Tick a row to chart it.")} {history.truncated && fill(t("Only the latest {0} are loaded."), display(maxReports))}</small></h2>
    <div class="sheet statement" tabIndex={0} role="region" aria-label={t("Reports")}><table>
      <thead><tr><th scope="col">{reportDateTitle(table)}<small>{t("Declared")}</small></th>{shown.map(r => <th key={r.end_date} scope="col" class="number">{r.end_date}<small>{r.declare_date || "–"}</small></th>)}</tr></thead>
      <tbody>{fields.map(f => <tr key={f.id} data-field={f.id}>
        <th scope="row"><label title={f.id}><input type="checkbox" checked={charts.includes(f.id)} onChange={() => toggle(f.id)} />{titleOf(f)}</label></th>{shown.map(r => cell(r, f))}
      </tr>)}</tbody>
    </table></div>
    {reports.length > count && <p><button type="button" onClick={() => setCount(4 * count)}>{t("Earlier periods")}</button></p>}
  </section>
}

function Restatements({ table, all }: { table: Table; all: Restatement[] }) {
  const value = (r: Report, field: Indicator) => <span title={String(r[field.id] ?? "")}>{display(r[field.id], field) || "–"} <small class="dim">{r.declare_date}</small></span>
  const change = ({ field: { id }, was, now }: Restatement) => was[id] && now[id] !== undefined ? display((Number(now[id]) - Number(was[id])) / Math.abs(Number(was[id])), { format: "#,##0.0%" }) : ""
  return <section class="restatements">
    <h2>{t("Restatements")} <small>{t("Values that a later declaration changed.")}</small></h2>
    {all.length === 0 ? <p class="dim">{t("None.")}</p> : <Sheet stacked name={t("Restatements")} text={2} columns={[t("Indicator"), reportDateTitle(table), t("Was"), t("Became"), t("Difference")]}
      rows={all.map(r => [<span title={r.field.id}>{titleOf(r.field)}</span>, `${r.now.end_date} ${typeName(r.now.report_type)}`, value(r.was, r.field), value(r.now, r.field), change(r)])} />}
  </section>
}
