// The price chart: candles or a line, the volume, and a marker for each filing.
import { AreaSeries, CandlestickSeries, createSeriesMarkers, HistogramSeries, type IChartApi, type ISeriesApi } from "lightweight-charts"
import { h } from "preact"
import { useLayoutEffect, useMemo, useState } from "preact/hooks"
import { display } from "./fields.ts"
import type { Report } from "./history.ts"
import { useNarrow } from "./hooks.ts"
import { Tabs } from "./parts.jsx"
import { color, dayOf, timeOf, unlabelled, usePlot } from "./plot.ts"
import type { Bar } from "./prices.ts"
import type { Style } from "./types.ts"
import { fill, t } from "./words.js"

// draw adds the series. A rising candle is hollow, so that its direction does not depend on colour.
function draw(chart: IChartApi, candles: boolean, hasVolume: boolean, style: Style) {
  const rise = color("rise"), fall = color("fall"), line = color("line-1"), base = 10 ** (/\.(0+)/.exec(style.format!)?.[1].length ?? 0)
  const priceFormat = { type: "custom" as const, base, minMove: 1 / base, formatter: (v: number) => v < 0 ? "" : display(v, style) }
  // The wheel and vertical swipes are left to the page.
  chart.applyOptions({ handleScroll: { pressedMouseMove: true, horzTouchDrag: true }, handleScale: { pinch: true, axisPressedMouseMove: { time: true, price: false } } })
  const volume = chart.addSeries(HistogramSeries, { ...unlabelled, priceScaleId: "volume", color: `${color("line-6")}55` })
  const price: ISeriesApi<"Candlestick" | "Area"> = candles
    ? chart.addSeries(CandlestickSeries, { ...unlabelled, priceFormat, upColor: color("page"), borderUpColor: rise, wickUpColor: rise, downColor: fall, borderDownColor: fall, wickDownColor: fall })
    : chart.addSeries(AreaSeries, { ...unlabelled, priceFormat, lineWidth: 2, lineColor: line, topColor: `${line}40`, bottomColor: `${line}00` })
  volume.priceScale().applyOptions({ scaleMargins: { top: 0.85, bottom: 0 } })
  price.priceScale().applyOptions({ scaleMargins: { top: 0.05, bottom: hasVolume ? 0.18 : 0.05 } })
  return { chart, price, volume, markers: createSeriesMarkers(price), level: price.createPriceLine({ price: 0, color: line, lineWidth: 1, lineStyle: 2 }) }
}

const pricePoint = ({ day, close, open = close, high = Math.max(open, close), low = Math.min(open, close) }: Bar) => ({ time: timeOf(day), value: close, open, high, low, close })
const volumePoint = ({ day, volume = 0 }: Bar) => ({ time: timeOf(day), value: volume })

// byTradingDay maps the first trading day from each declaration on to that filing.
function byTradingDay(filings: Report[], bars: Bar[]): Map<string, Report> {
  return new Map(filings.flatMap(filing => {
    const bar = filing.declare_date >= bars[0].day && bars.find(b => b.day >= filing.declare_date)
    return bar ? [[bar.day, filing]] : []
  }))
}

interface Props {
  bars: Bar[] // at least one
  latest: Bar // replaces or follows the last of them
  note: string // about splits
  filings: Report[]
  style: Style
  monthly: boolean
  theme: string
}

export function PriceChart({ bars, latest, note, filings, style, monthly, theme }: Props) {
  const narrow = useNarrow(), hasCandles = bars.some(b => b.open && b.high && b.low), hasVolume = bars.some(b => b.volume)
  const [range, setRange] = useState({ days: monthly ? 1826 : narrow ? 92 : 183 }) // an object, so that choosing it again undoes a zoom
  const [chosenKind, setKind] = useState("candles"), kind = hasCandles ? chosenKind : "line"
  const [visible, setVisible] = useState(["", ""])
  const filed = useMemo(() => byTradingDay(filings, bars), [filings, bars])
  const { element, plot, pointed, version } = usePlot(theme, true, [kind, hasVolume, style], chart => {
    chart.timeScale().subscribeVisibleTimeRangeChange(times => times && setVisible([times.from, times.to].map(dayOf)))
    return draw(chart, kind === "candles", hasVolume, style)
  })
  useLayoutEffect(() => {
    const { chart, price, volume, markers } = plot.current!, marker = { position: "belowBar", shape: "circle", color: color("line-4"), text: t("F"), size: 0.6 } as const
    price.setData(bars.map(pricePoint))
    volume.setData(hasVolume ? bars.map(volumePoint) : [])
    markers.setMarkers([...filed.keys()].map(day => ({ ...marker, time: timeOf(day) })))
    const start = timeOf(bars.at(-1)!.day) - range.days * 86400
    chart.timeScale().setVisibleLogicalRange({ from: bars.findIndex(b => timeOf(b.day) >= start), to: bars.length - 1 })
  }, [version, filed, range, latest.day])
  useLayoutEffect(() => {
    const { price, volume, level } = plot.current!
    price.update(pricePoint(latest))
    if (hasVolume) volume.update(volumePoint(latest))
    level.applyOptions({ price: latest.close })
  }, [version, filed, range, JSON.stringify(latest)])
  const day = pointed === undefined ? latest.day : dayOf(pointed), bar = day === latest.day ? latest : bars.find(b => b.day === day) ?? latest
  const marked = [...filed.keys()].filter(d => d >= visible[0] && d <= visible[1])
  return <figure class="chart prices" data-kind={kind} data-filings={marked.join()}>
    <div class="bar">
      <Tabs label={t("Range")} value={range.days} change={(days: number) => setRange({ days })} options={[[31, t("1M")], [92, t("3M")], [183, t("6M")], [365, t("1Y")], [1826, t("5Y")], [Infinity, t("All")]]} />
      {hasCandles && <Tabs label={t("Kind of chart")} value={kind} change={setKind} options={[["candles", t("Candles")], ["line", t("Line")]]} />}
    </div>
    {note && <p class="note">{note}</p>}
    <div ref={element} class="canvas" role="img" aria-label={fill(t("Prices from {0} to {1}"), ...visible)} />
    <Legend bar={bar} filing={[...filed].findLast(([d]) => d <= bar.day)?.[1]} style={style} />
  </figure>
}

// Legend shows the values of a day, and the latest filing up to it.
function Legend({ bar, filing, style }: { bar: Bar; filing?: Report; style: Style }) {
  const parts = [["open", t("Open")], ["high", t("High")], ["low", t("Low")], ["close", t("Price")], ["volume", t("Volume")]] as const
  return <ul class="legend">
    <li>{bar.day}</li>
    {parts.map(([part, name]) => bar[part] && <li key={part}>{name}<b>{display(bar[part], part === "volume" ? {} : style)}</b></li>)}
    {filing && <li class="filing"><b>● {t("F")}</b> {fill(t("Filed on {0} for {1}"), filing.declare_date, filing.end_date)}</li>}
  </ul>
}
