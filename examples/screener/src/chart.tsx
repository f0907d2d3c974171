// A stock's closes in today's shares, so that a split does not look like a crash.
import type { LivePage } from "kamaitachi"
import { useState } from "preact/hooks"
import { useHistory } from "./cluster.js"
import { change, currencyOf, day, price, traded } from "./columns.js"
import { Problem } from "./status.js"
import { useRemembered } from "./visits.js"

interface Point { date: string; close: number }

const spans = { "1M": 30, "6M": 182, "1Y": 365, "2Y": 730 } // calendar days
const maxBars = 520
const daysBetween = (from: string, to: string) => (Date.parse(to) - Date.parse(from)) / 86_400_000

function Plot({ points, currency }: { points: Point[]; currency: string }) {
  const [pointer, setPointer] = useState(100) // like x and y, in percent of the plot
  const first = points[0], last = points.at(-1)!, closes = points.map(point => point.close), low = Math.min(...closes), high = Math.max(...closes)
  const x = (point: Point) => 100 * daysBetween(first.date, point.date) / daysBetween(first.date, last.date)
  const y = (point: Point) => high > low ? 100 * (high - point.close) / (high - low) : 50
  const line = points.map(point => `${x(point)},${y(point)}`).join(" "), chosen = points.find(point => x(point) >= pointer) ?? last
  return <figure>
    <figcaption><b>{price(chosen.close, currency)}</b> on {day(chosen.date)} <small>{change(chosen.close / first.close - 1)} since {day(first.date)}</small></figcaption>
    <svg viewBox="0 0 100 100" preserveAspectRatio="none" role="img" aria-label="Closing prices" onPointerLeave={() => setPointer(100)}
      onPointerMove={({ clientX, currentTarget }) => setPointer(100 * (clientX - currentTarget.getBoundingClientRect().left) / currentTarget.clientWidth)}>
      <path d={`M0,0H100 M0,50H100 M0,100H100 M${x(chosen)},0V100`} />
      <polygon points={`0,100 ${line} 100,100`} />
      <polyline points={line} />
    </svg>
    <div class="axis">{[high, (high + low) / 2, low].map(value => <small>{price(value, currency)}</small>)}</div>
    <div class="bar"><small>{day(first.date)}</small><small>{day(last.date)}</small></div>
  </figure>
}

export function Chart({ page }: { page: LivePage }) {
  const [span, setSpan] = useRemembered("span", spans["1Y"]), [row] = page.data, { report_date, close, previous_close } = row.data
  // The watched row is the last point, so a tick needs no request. A new day or a split changes the earlier points.
  const { reports, problem } = useHistory("chart", page, maxBars, [report_date, previous_close])
  const today = String(report_date)
  const earlier = (reports ?? []).map(report => ({ date: report.report_date, close: traded(report.values.close) }))
    .filter(({ date }) => date < today && daysBetween(date, today) <= span).reverse()
  const points = [...earlier, { date: today, close: traded(close) }].flatMap(({ date, close }) => close ? [{ date, close }] : [])
  return <section id="chart">
    <div class="bar">
      <h2>Price <small>adjusted for splits</small></h2>
      <div class="chips">{Object.entries(spans).map(([title, days]) => <button aria-pressed={days === span} onClick={() => setSpan(days)}>{title}</button>)}</div>
    </div>
    {points.length > 1 ? <Plot points={points} currency={currencyOf(row)} /> : reports && <p>No earlier prices in this period.</p>}
    <Problem text={problem} />
  </section>
}
