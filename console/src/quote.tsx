// The top of a subject's page: its live price and change, and their chart.
import { h } from "preact"
import { PriceChart } from "./candles.tsx"
import { display } from "./fields.ts"
import { useLoaded } from "./hooks.ts"
import { useLive } from "./live.ts"
import { LiveState, Marked } from "./marks.tsx"
import { Trouble } from "./parts.jsx"
import { barOf, barsOf, filingsOf, priceStyle, quoteFields, quotesOf, type Market } from "./prices.ts"
import type { Table } from "./types.ts"
import { t } from "./words.js"

export function Quote({ subject, market, tables, theme }: { subject: string; market: Market; tables: Table[]; theme: string }) {
  const live = useLive([quotesOf(market, [subject])]), row = live.answers[0]?.rows[0]
  // A watch skips states, so a new day needs the final prices of the days before it.
  const { value, error } = useLoaded(signal => Promise.all([barsOf(market, subject, signal), filingsOf(tables, subject, signal)]), [row?.data.report_date])
  if (!value) return error ? <Trouble error={error} /> : <section class="quote" aria-busy />
  const [bars, filings] = value, stored = bars.at(-1), ticked = row && barOf(market, row.data.report_date, row.data)
  if (!stored) return null
  const current = ticked && ticked.day >= stored.day, latest = current ? ticked : stored
  const style = priceStyle(market, latest.close), fields = quoteFields(market, latest.close)
  return <section class="quote" aria-label={t("Price")}>
    <div class="bar">
      <strong>{display(latest.close, style)}</strong>
      {current && ["quote_change", "quote_return"].map(name => <b key={name} title={fields[name].title} data-figure={name}><Marked value={row.data[name]} style={fields[name]} /></b>)}
      <span class="dim">{latest.day} <LiveState state={live.state} stale={live.stale} /></span>
    </div>
    <Trouble error={live.error} />
    <PriceChart bars={bars} latest={latest} filings={filings} style={style} monthly={market.table.cadence === "month"} theme={theme} />
  </section>
}
