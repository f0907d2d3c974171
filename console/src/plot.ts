// The chart library, in the page's theme and language.
import { createChart, type IChartApi, type Time, type UTCTimestamp } from "lightweight-charts"
import { useLayoutEffect, useRef, useState } from "preact/hooks"
import { clock } from "./format.js"
import { useMedia } from "./hooks.ts"
import { languageNow } from "./words.js"

// color returns a colour of the style sheet in six digits, so that an opacity can be appended.
export const color = (name: string) => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim().replace(/^#(.)(.)(.)$/, "#$1$1$2$2$3$3")

export const timeOf = (day: string) => Date.parse(day) / 1000 as UTCTimestamp
export const dayOf = (time: Time | number) => new Date(Number(time) * 1000).toISOString().slice(0, 10)

// unlabelled are the options of a series that does not mark its last value on the axis.
export const unlabelled = { lastValueVisible: false, priceLineVisible: false }

function create(element: HTMLElement, days: boolean): IChartApi {
  const line = { color: color("dim"), labelBackgroundColor: color("text") }
  return createChart(element, {
    autoSize: true, handleScroll: false, handleScale: false,
    // The logo needs an inline style, which the Content-Security-Policy forbids. The page's footer has the attribution.
    layout: { attributionLogo: false, background: { color: "transparent" }, textColor: color("dim"), fontSize: 11, fontFamily: getComputedStyle(element).fontFamily },
    grid: { vertLines: { visible: false }, horzLines: { color: color("line") } },
    crosshair: { vertLine: line, horzLine: { visible: false, labelVisible: false } },
    localization: { locale: languageNow(), timeFormatter: days ? dayOf : clock },
    rightPriceScale: { borderVisible: false, entireTextOnly: true, minimumWidth: 56, scaleMargins: { top: 0.08, bottom: 0.06 } },
    timeScale: {
      borderVisible: false, fixLeftEdge: true, fixRightEdge: true, lockVisibleTimeRangeOnResize: true, minBarSpacing: 0.001, allowBoldLabels: false, timeVisible: !days,
      tickMarkFormatter: (time: Time) => days ? null : clock(time).slice(-8), // local time; the library has only UTC
    },
  })
}

// usePlot keeps a chart in an element. setup adds the series, and its result is in plot. The chart is
// replaced whenever version changes, which it does with shape, the theme and the language; effects that
// fill the chart depend on version. pointed is the time under the pointer.
export function usePlot<T>(theme: string, days: boolean, shape: unknown, setup: (chart: IChartApi) => T) {
  const element = useRef<HTMLDivElement>(null), plot = useRef<T | null>(null)
  const [pointed, setPointed] = useState<number | undefined>(undefined)
  const version = JSON.stringify([shape, days, theme, useMedia("(prefers-color-scheme: dark)"), languageNow()])
  useLayoutEffect(() => {
    const chart = create(element.current!, days)
    chart.subscribeCrosshairMove(({ time }) => setPointed(time as number | undefined))
    plot.current = setup(chart)
    return () => chart.remove()
  }, [version])
  return { element, plot, pointed, version }
}
