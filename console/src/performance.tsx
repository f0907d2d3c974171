// The returns of a backtest: statistics, the equity curve, the drawdown and the quantiles.
import { Fragment, h } from "preact"
import { Chart, type Line } from "./chart.tsx"
import { brief, display } from "./fields.ts"
import { Marked } from "./marks.tsx"
import { timeOf } from "./plot.ts"
import { Sheet } from "./sheet.tsx"
import type { Notice, Style } from "./types.ts"
import { fill, t } from "./words.js"

type Metric = "total_return" | "annualized_return" | "volatility" | "max_drawdown" | "turnover" | "rank_ic"
  | "max_daily_drawdown" | "sharpe" | "sortino" | "excess_return" | "beta" | "information_ratio" | "top_minus_bottom" | "rank_ic_t"
type Summary = { series: string } & Partial<Record<Metric, number | null>>

interface Period {
  from: string
  to: string
  matches: number
  held: number
  turnover: number
  return: number
  equity: number
  drawdown: number
  benchmark?: number | null
  excess_return?: number | null
  top_minus_bottom?: number | null
  rank_ic?: number | null
}

interface Day {
  day: string
  equity: number
  drawdown: number
  benchmark_equity?: number | null
}

export interface Returns {
  summary: Summary[]
  data: Period[]
  days: Day[]
  holdings: { from: string; subject: string; name: string; note: string }[] // those that lacked a price
  notices?: Notice[]
}

const percent = { format: "#,##0.0%" }, gain = { ...percent, signed: true }, ratio = { format: "#,##0.00" }, correlation = { format: "0.000" }

type Statistic = [Metric, string, Style]

const headline = (): Statistic[] => [
  ["total_return", t("Total return"), gain], ["annualized_return", t("Return per year"), gain], ["sharpe", t("Sharpe ratio"), ratio],
  ["max_daily_drawdown", t("Maximum drawdown"), percent], ["volatility", t("Volatility"), percent], ["sortino", t("Sortino ratio"), ratio],
]
const relative = (): Statistic[] => [["excess_return", t("Excess return per year"), gain], ["beta", t("Beta"), ratio], ["information_ratio", t("Information ratio"), ratio]]
const further = (): Statistic[] => [
  ["max_drawdown", t("Drawdown at period ends"), percent], ["turnover", t("Turnover per period"), percent], ["top_minus_bottom", t("Top minus bottom, per period"), percent],
  ["rank_ic", t("Rank IC"), correlation], ["rank_ic_t", t("t-statistic of the IC"), ratio],
]

const Statistics = ({ kind, list, of, benchmark }: { kind: string; list: Statistic[]; of: Summary; benchmark?: Summary }) => <dl class={kind}>{list.map(([metric, name, style]) => <div key={metric}>
  <dt>{name}</dt><dd data-figure={metric} title={String(of[metric] ?? "")}><Marked value={of[metric] ?? "–"} style={style} /></dd>
  {typeof benchmark?.[metric] === "number" && <dd class="dim">{t("Benchmark")} {display(benchmark[metric], style)}</dd>}
</div>)}</dl>

// Quantiles draws the yearly return of each bucket of the first sort key, as bars from a common zero.
function Quantiles({ buckets }: { buckets: Summary[] }) {
  const values = buckets.map(b => b.annualized_return ?? 0), low = Math.min(0, ...values), span = Math.max(0, ...values) - low || 1
  return <figure class="chart card">
    <figcaption>{t("Return per year by quantile")}</figcaption>
    <p class="dim">{t("All matches, divided by the first sort key. Q1 has its lowest values.")}</p>
    {buckets.length === 0 ? <p>{t("Quantiles need a sort key that is a number or a date.")}</p> : <ol class="quantiles">{buckets.map((b, i) => <li key={b.series} data-quantile={b.series}>
      <span>{b.series.toUpperCase()}</span>
      <span class="track"><span class={values[i] < 0 ? "loss" : ""} style={{ left: `${100 * (Math.min(0, values[i]) - low) / span}%`, width: `${100 * Math.abs(values[i]) / span}%` }} /></span>
      <b>{display(b.annualized_return, percent) || "–"}</b>
    </li>)}</ol>}
    {buckets.some(b => typeof b.annualized_return !== "number") && <p class="dim" data-figure="empty-quantiles">{t("A quantile that was empty in a period has no return. Fewer quantiles may help.")}</p>}
  </figure>
}

export function Performance({ returns: { summary, data, days, holdings }, theme }: { returns: Returns; theme: string }) {
  const series = (name: string) => summary.find(s => s.series === name), portfolio = series("portfolio")!, benchmark = series("benchmark")
  const times = days.map(p => timeOf(p.day))
  const growth = (v: number) => display(v, ratio), share = (v?: number | null) => display(v, percent)
  const curves: Line[] = [{ name: t("Portfolio"), figure: "equity", values: days.map(p => p.equity), show: growth }]
  if (benchmark) curves.push({ name: t("Benchmark"), figure: "benchmark", values: days.map(p => p.benchmark_equity ?? null), show: growth, tone: 6 })
  const unbought = data.filter(p => p.matches > 0 && p.held === 0)
  const gap = benchmark && data.find(p => typeof p.benchmark !== "number")
  const notes = new Map([["not_bought", t("not bought")], ["bought_late", t("bought late")], ["sold_late", t("sold late")], ["sold_last", t("sold at its last price")]])
  if (data.length === 0) return null // a notice says which data is lacking
  return <>
    <Statistics kind="tiles" list={headline()} of={portfolio} benchmark={benchmark} />
    {gap && <p class="warn">{fill(t("The benchmark had no price after {0}, so its curve ends there."), gap.from)}</p>}
    {data.every(p => p.held === 0) ? <p class="notice">{t("Nothing was held: on these dates no match had both the first sort key and a price.")}</p> : unbought.length > 0 && <p class="warn" data-figure="unbought">
      {fill(t("Nothing was bought on {0} of the dates, such as {1}: no match had both the first sort key and a price."), unbought.length, unbought[0].from)}</p>}
    <div class="performance">
      <div class="card">
        <Chart title={t("Equity: the value of 1")} times={times} lines={curves} days theme={theme} height={250} fitted axis={(v: number) => brief(v)} />
        <Chart title={t("Drawdown")} times={times} days theme={theme} height={110} axis={(v: number) => brief(v, percent)}
          lines={[{ name: t("Portfolio"), figure: "drawdown", values: days.map(p => -Math.abs(p.drawdown)), show: share, area: true, tone: "fall" }]} />
      </div>
      <Statistics kind="card statistics" list={[...benchmark ? relative() : [], ...further()]} of={portfolio} />
      <Quantiles buckets={summary.filter(s => /^q\d+$/.test(s.series))} />
    </div>
    <p class="dim">{t("Each date uses only what was known then. This checks a screen; it does not simulate trading.")}</p>
    <details><summary>{fill(data.length === 1 ? t("{0} period") : t("{0} periods"), data.length)}</summary>
      <Sheet name={t("Periods")} text={2} columns={[t("From"), t("To"), t("Holdings"), t("Turnover"), t("Return"), t("Equity"), t("Drawdown"), t("Rank IC"), t("Top minus bottom quantile"), ...benchmark ? [t("Excess return")] : []]}
        rows={data.map(p => [p.from, p.to, display(p.held), share(p.turnover), <Marked value={p.return} style={gain} />, growth(p.equity), share(p.drawdown),
          display(p.rank_ic, correlation), share(p.top_minus_bottom), ...benchmark ? [<Marked value={p.excess_return} style={gain} />] : []])} />
    </details>
    {holdings.length > 0 && <details><summary>{fill(holdings.length === 1 ? t("{0} holding lacked a price") : t("{0} holdings lacked a price"), holdings.length)}</summary>
      <Sheet name={t("Holdings")} columns={[t("From"), t("Subject"), t("Name"), t("State")]} rows={holdings.map(x => [x.from, x.subject, x.name, notes.get(x.note) ?? x.note])} />
    </details>}
  </>
}
