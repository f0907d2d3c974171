// The backtest tab: its settings, and the request that computes what a screen would have earned.
import { h } from "preact"
import { useEffect, useState } from "preact/hooks"
import { get } from "./api.js"
import { literalOf, valueOf } from "./conditions.ts"
import { download } from "./download.ts"
import { Files } from "./export.tsx"
import { indicatorsOf, qualified, readable, titleOf } from "./fields.ts"
import { useLoaded, useNarrow } from "./hooks.ts"
import { Notices } from "./notices.tsx"
import { Choice, Field, Trouble } from "./parts.jsx"
import { Performance, type Returns } from "./performance.tsx"
import { nameOf, screenOf } from "./query.js"
import type { Change, Query, Table } from "./types.ts"
import { Command } from "./welcome.tsx"
import { t } from "./words.js"

const defaults = { price: "", start: "", end: "", every: "month", delay: "1", hold: "20", weight: "", cost: "0.1", buckets: "5", benchmark: "", zero: "ignore" }

// Test has the settings of a backtest as they are typed. Their names differ from those of a query, with which they share a link.
export type Test = typeof defaults

export const testFromHash = (given: URLSearchParams) => Object.fromEntries(Object.entries(defaults).map(([name, usual]) => [name, given.get(name) ?? usual])) as Test

interface Price {
  table: Table
  id: string
  of: string
  title: string
}

// pricesOf lists the indicators that can be prices, likeliest first.
function pricesOf(catalog: Table[]): Price[] {
  const rank = (p: Price) => (p.table.cadence === "day" ? 0 : 3) + (/^adj.*close$/i.test(p.id) ? 0 : /^(close|price)$/i.test(p.id) ? 1 : 2)
  return readable(catalog).flatMap(table => indicatorsOf(table).map(i => ({ table, id: i.id, of: qualified(table, i.id), title: titleOf(i) })))
    .filter(p => rank(p) < 5 || p.table.cadence === "month").sort((a, b) => rank(a) - rank(b))
}

// rangeOf returns the month ends within the last 1,000 prices of a subject that has the newest one.
async function rangeOf({ table, id }: Price, signal: AbortSignal): Promise<Partial<Test>> {
  const body = { table: table.name, where: `${nameOf(id)} is not missing`, sort: [{ of: "report_date" }], limit: 1 }
  const [newest] = (await get("api/v2/screen", { body, signal })).data
  if (!newest) return {}
  const reports = (await get("api/v2/recent", { body: { table: table.name, ids: id, subjects: [newest.subject.subject], limit: 1000 }, signal })).data[0].data
  const monthEnd = (day: string, months: number) => new Date(Date.UTC(Number(day.slice(0, 4)), Number(day.slice(5, 7)) + months, 0)).toISOString().slice(0, 10)
  return { start: monthEnd(reports.at(-1).end_date, 0), end: monthEnd(reports[0].end_date, -1) } // a trade needs a price after its date
}

// costOf reads a typed percentage as a fraction, or returns NaN. A field of the type "number" would drop the comma of 0,1 and read 1.
function costOf(typed: string): number {
  const literal = literalOf(typed, "number", true)
  return literal?.endsWith("%") ? Number(valueOf(literal)) : NaN
}

function requestOf(q: Query, test: Test) {
  const screen = screenOf({ ...q, at: "", known: "", limit: test.hold })
  const body = { ...screen, at: `${test.start}..${test.end}`, every: test.every, delay: Number(test.delay), price: test.price, cost: costOf(test.cost), quantiles: Number(test.buckets) }
  return { path: "api/v2/backtest", body: { ...body, ...test.weight && { weight: test.weight }, ...test.benchmark && { benchmark: test.benchmark }, ...test.zero === "loss" && { zero_is_loss: true } } }
}

interface Props {
  q: Query
  change: Change
  catalog: Table[]
  test: Test // the settings that were last run
  setTest: (test: Test) => void
  theme: string
  hash: string
}

export function Backtest({ q, change, catalog, test, setTest, theme, hash }: Props) {
  const prices = pricesOf(catalog), narrow = useNarrow()
  const opening = useLoaded(async signal => {
    if (!test.price && prices.length) setTest({ ...test, price: prices[0].of, ...await rangeOf(prices[0], signal) })
  }, [])
  const request = test.price && test.start && test.end ? requestOf(q, test) : null
  const { value, error, busy, reload } = useLoaded<Returns | null>(async signal => request && get(request.path, { body: { ...request.body, notices: true }, signal }), [JSON.stringify(request)])
  if (prices.length === 0 && !test.price) return <NoPrices />
  const settings = <Settings test={test} prices={prices} run={next => { setTest(next); reload() }} />
  return <section class="backtest" aria-busy={busy}>
    {narrow ? <details key={JSON.stringify(test)} open={!!error || !request && !opening.busy}><summary>{t("Settings")} <span class="dim">{test.start} – {test.end}</span></summary>{settings}</details> : settings}
    <Trouble error={error ?? opening.error} />
    {busy && <p class="dim" role="status">{t("Computing…")}</p>}
    {value && !busy && <Notices notices={value.notices} scope={{ q, catalog }} change={change} ownDates />}
    {value && !busy && <Performance returns={value} theme={theme} />}
    {value && !busy && <p class="dim">{t("Dividends count only if the price includes them.")}</p>}
    {value && !busy && request && <div class="bar"><Files label={t("Save as")} save={form => download(request, "backtest", form, false)} hash={hash} /></div>}
  </section>
}

function Settings({ test, prices, run }: { test: Test; prices: Price[]; run: (test: Test) => void }) {
  const [typed, setTyped] = useState(test)
  useEffect(() => setTyped(test), [test])
  const bind = (name: keyof Test) => ({ name, value: typed[name], onInput: (e: Event) => setTyped(now => ({ ...now, [name]: (e.target as HTMLInputElement).value })) })
  const submit = (event: Event) => {
    event.preventDefault()
    run(typed)
  }
  const cost = costOf(typed.cost)
  return <form class="settings" onSubmit={submit}>
    <Field name="Price"><input {...bind("price")} list="prices" required spellcheck={false} /></Field>
    <Field name="From"><input {...bind("start")} type="date" required /></Field>
    <Field name="To"><input {...bind("end")} type="date" required /></Field>
    <Field name="Rebalance"><Choice value={typed.every} change={(every: string) => setTyped({ ...typed, every })} options={[["month", t("monthly")], ["week", t("weekly")], ["trading-day", t("trading days")], ["day", t("daily")]]} /></Field>
    <Field name="Trade at"><Choice name="delay" value={typed.delay} change={(delay: string) => setTyped(now => ({ ...now, delay }))} options={[["1", t("the next price")], ["0", t("that day's price")]]} /></Field>
    <Field name="Holdings"><input {...bind("hold")} type="number" min={1} max={10000} required /></Field>
    <Field name="Weight"><input {...bind("weight")} placeholder={t("equal")} spellcheck={false} /></Field>
    <Field name="Cost per trade, %">
      <input {...bind("cost")} inputMode="decimal" required ref={input => input?.setCustomValidity(cost >= 0 && cost <= 0.99 ? "" : t("Type a percentage from 0 to 99, such as 0.1."))} />
    </Field>
    <Field name="Quantiles"><input {...bind("buckets")} type="number" min={2} required /></Field>
    <Field name="Benchmark"><input {...bind("benchmark")} placeholder={t("Subject")} spellcheck={false} /></Field>
    <Field name="A last price of 0"><Choice name="zero" value={typed.zero} change={(zero: string) => setTyped(now => ({ ...now, zero }))} options={[["ignore", t("is ignored")], ["loss", t("is a total loss")]]} /></Field>
    <button class="main">{t("Compute")}</button>
    <datalist id="prices">{prices.map(p => <option key={p.of} value={p.of}>{p.title}</option>)}</datalist>
  </form>
}

const NoPrices = () => <section class="card guide" data-figure="no-prices">
  <h2>{t("A backtest needs prices")}</h2>
  <p>{t("No table has daily or monthly values. Import closing prices that are adjusted for splits and dividends:")}</p>
  <Command text="kamaitachi import prices.csv -create -table px -cadence day" />
  <p>{t("Or try a generated market with its prices:")}</p>
  <Command text={"kamaitachi generate -subjects 500 | kamaitachi import -\nkamaitachi generate -daily -subjects 500 -days 750 | kamaitachi import - -create -table px -cadence day"} />
</section>
