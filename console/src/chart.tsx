// Lines, areas and bars over time, with a legend.
import { BaselineSeries, CandlestickSeries, LineSeries, type AutoscaleInfo, type IChartApi, type UTCTimestamp } from "lightweight-charts"
import { h } from "preact"
import { useLayoutEffect } from "preact/hooks"
import { brief } from "./fields.ts"
import { color, unlabelled, usePlot } from "./plot.ts"

export interface Line {
  name: string
  values: (number | null)[]
  show?: (v: number) => string // writes the value under the pointer, or else the newest, in the legend
  figure?: string
  points?: boolean
  bars?: boolean
  area?: boolean // below zero
  tone?: number | "fall"
}

interface Props {
  title: string
  note?: string // about splits
  times: number[] // UTC seconds
  lines: Line[]
  theme: string
  days?: boolean // the times are dates
  stacked?: boolean // the lines are parts of a whole
  fitted?: boolean // the axis need not include zero
  most?: number // the top of the axis
  height?: number
  axis?: (v: number) => string
}

// pile adds to each line those below it. The highest comes first, so that the others are drawn over it.
function pile(lines: Line[]): Line[] {
  const below: number[] = []
  return lines.map(l => ({ ...l, values: l.values.map((v, i) => below[i] = (below[i] ?? 0) + (v ?? 0)) })).reverse()
}

function addSeries(chart: IChartApi, line: Line, minMove: number, { stacked, fitted, most, days, times, axis = brief }: Props) {
  const fromZero = (original: () => AutoscaleInfo | null) => {
    const { minValue = 0, maxValue = 0 } = original()?.priceRange ?? {}
    return { priceRange: { minValue: Math.min(minValue, 0), maxValue: most ?? (Math.max(maxValue, 0) || (minValue < 0 ? 0 : 1)) } }
  }
  const priceFormat = { type: "custom" as const, minMove, base: Math.round(1 / minMove), formatter: (v: number) => axis(Math.abs(v) < minMove / 2 ? 0 : v) }
  const tone = color(`line-${line.tone}`), shared = { ...unlabelled, priceFormat, ...!fitted && { autoscaleInfoProvider: fromZero } }
  // A bar is a candle from zero, because the library's histogram leaves no space between bars.
  if (line.bars) return chart.addSeries(CandlestickSeries, { ...shared, upColor: tone, downColor: tone, borderVisible: false, wickVisible: false })
  if (stacked) return chart.addSeries(BaselineSeries, { ...shared, lineWidth: 1, topLineColor: tone, bottomLineColor: tone, topFillColor1: tone, topFillColor2: tone })
  if (line.area) return chart.addSeries(BaselineSeries, { ...shared, lineWidth: 1, topLineColor: tone, bottomLineColor: tone, bottomFillColor1: `${tone}30`, bottomFillColor2: `${tone}60` })
  return chart.addSeries(LineSeries, { ...shared, color: tone, lineWidth: 2, lineVisible: !line.points, pointMarkersVisible: !!line.points || !!days && times.length < 30, pointMarkersRadius: line.points ? 4 : 2.5 })
}

const pointOf = (time: UTCTimestamp, value?: number | null) => typeof value === "number" && isFinite(value)
  ? { time, value, open: 0, close: value, high: Math.max(value, 0), low: Math.min(value, 0) } : { time }

// missingPeriods returns a time for each month, quarter or year that a series skips. The library spaces all times evenly, which would hide them.
function missingPeriods(times: number[]): number[] {
  const gaps = times.slice(1).map((time, i) => time - times[i]), step = [...gaps].sort((a, b) => a - b)[(gaps.length - 1) >> 1]
  return step >= 28 * 86400 ? gaps.flatMap((gap, i) => Array.from({ length: Math.round(gap / step) - 1 }, (_, n) => times[i] + (n + 1) * step)) : []
}

export function Chart(props: Props) {
  const { title, times, theme, days = false, stacked, height = 150 } = props
  const lines = props.lines.map((l, i) => ({ tone: i + 1, ...l })), drawn = stacked ? pile(lines) : lines
  const minMove = lines.some(l => l.values.some(v => Math.abs(v ?? 0) >= 1e4)) ? 1 : 1e-6 // the finest step of the axis
  const { element, plot, pointed, version } = usePlot(theme, days, [minMove, drawn.map(l => [l.name, l.points])], chart => ({ chart, series: drawn.map(l => addSeries(chart, l, minMove, props)) }))
  useLayoutEffect(() => {
    const { chart, series } = plot.current!
    const positions = [...new Map([...times, ...missingPeriods(times)].map((time, i) => [time as UTCTimestamp, i]))].sort(([a], [b]) => a - b) // the library needs strictly ascending times
    drawn.forEach(({ values }, n) => series[n].setData(positions.map(([time, i]) => pointOf(time, values[i]))))
    chart.timeScale().fitContent()
  }, [version, times, props.lines])
  return <figure class="chart">
    <figcaption>{title}{props.note && <span class="note">{props.note}</span>}</figcaption>
    <div ref={element} class="canvas" role="img" aria-label={title} style={{ height: `${height}px` }} />
    {(lines.length > 1 || lines[0]?.show) && <ul class="legend">{lines.map(l => {
      const value = pointed === undefined ? l.values.findLast(v => typeof v === "number") : l.values[times.lastIndexOf(pointed)]
      return <li key={l.name}><span class={`swatch line-${l.tone}`} aria-hidden="true" />{l.name}{l.show && typeof value === "number" && <b data-figure={l.figure}>{l.show(value)}</b>}</li>
    })}</ul>}
  </figure>
}
