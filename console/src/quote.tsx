// The top of a subject's page: its live price and change, and their chart.
import { h } from "preact"
import { useEffect, useRef } from "preact/hooks"
import { PriceChart } from "./candles.tsx"
import { display } from "./fields.ts"
import { useLoaded } from "./hooks.ts"
import { useLive } from "./live.ts"
import { LiveState, Marked } from "./marks.tsx"
import { Trouble } from "./parts.jsx"
import { barOf, barsOf, filingsOf, priceStyle, quoteFields, quotesOf, type Market } from "./prices.ts"
import { nameOf } from "./query.js"
import { useRefresh } from "./refresh.ts"
import { followsSplits } from "./splits.ts"
import type { Query, Table } from "./types.ts"
import { t } from "./words.js"

const watchWait = 1000 // ms that the history waits for the first quote, so that it is usually loaded only once

// watchOf returns the screen of a subject's quote. Where splits apply, it adds the sum of all earlier closes,
// which changes when a split is written, corrected or deleted, but not with a tick.
function watchOf(market: Market, subject: string): Query {
  const q = quotesOf(market, [subject]), close = nameOf(market.close.id)
  return followsSplits(market.table, market.close.id) ? { ...q, columns: `${q.columns}, quote_history = cumsum(${close}) - coalesce(${close}, 0)` } : q
}

// noteOf says what splits adjust in the chart.
function noteOf({ table, close, volume }: Market): string {
  if (!followsSplits(table, close.id)) return table.splits && !/^adj/i.test(close.id) ? t("Not adjusted for splits") : ""
  return volume && !followsSplits(table, volume.id) ? t("Adjusted for splits, except the volume") : t("Adjusted for splits")
}

interface Props {
  subject: string
  market: Market
  tables: Table[]
  theme: string
  revised: () => void // called when the earlier prices have changed, as by a split, and at a bounded rate after ticks
}

export function Quote({ subject, market, tables, theme, revised }: Props) {
  const live = useLive([watchOf(market, subject)]), row = live.answers[0]?.rows[0]
  // A watch skips states, so a new day needs the final prices of the days before it. The last digits of the sum vary with each tick.
  const revision = row && `${row.data.report_date} ${Number(row.data.quote_history).toPrecision(10)}`, previous = useRef(revision)
  useEffect(() => {
    if (previous.current) revised()
    previous.current = revision
  }, [revision])
  useRefresh(live.answers, live, revised)
  const { value, error } = useLoaded(signal => Promise.all([barsOf(market, subject, signal), filingsOf(tables, subject, signal), revision]), [revision], row ? 0 : watchWait)
  if (!value) return error ? <Trouble error={error} /> : <section class="quote" aria-busy />
  const [bars, filings, loadedRevision] = value, stored = bars.at(-1), ticked = row && barOf(market, row.data.report_date, row.data)
  if (!stored) return null
  const current = ticked && ticked.day >= stored.day, latest = current ? ticked : stored
  // A price after a split does not fit the bars that were loaded before the split. And until the first trade
  // after a split, the quote may have an adjusted close, but an unadjusted high and low.
  const torn = latest.close === stored.close && (latest.close < (latest.low ?? 0) || latest.close > (latest.high ?? Infinity))
  const lastBar = loadedRevision === revision && !torn ? latest : stored
  const style = priceStyle(market, latest.close), fields = quoteFields(market, latest.close)
  return <section class="quote" aria-label={t("Price")}>
    <div class="bar">
      <strong>{display(latest.close, style)}</strong>
      {current && ["quote_change", "quote_return"].map(name => <b key={name} title={fields[name].title} data-figure={name}><Marked value={row.data[name]} style={fields[name]} /></b>)}
      <span class="dim">{latest.day} <LiveState state={live.state} stale={live.stale} /></span>
    </div>
    <Trouble error={live.error} />
    <PriceChart bars={bars} latest={lastBar} note={noteOf(market)} filings={filings} style={style} monthly={market.table.cadence === "month"} theme={theme} />
  </section>
}
