// The distribution of an expression across the universe of a screen. The server counts, so the cost does not grow with the universe.
import { h } from "preact"
import { brief, display, type Field } from "./fields.ts"
import { useLoaded } from "./hooks.ts"
import { aggregates } from "./opening.ts"
import { screenOf } from "./query.js"
import type { Query } from "./types.ts"
import { fill, t } from "./words.js"

const bins = 28

// Distribution has one count more than edges: the first and the last bin are open-ended.
export interface Distribution {
  edges: number[]
  counts: number[]
  total: number
  quantiles: number[] // at 10, 25, 50, 75 and 90 %
}

// rounded keeps two significant digits, which makes a readable threshold.
export const rounded = (v: number) => Number(v.toPrecision(2))

// edgesOf divides a range evenly at round values, or logarithmically if it spans orders of magnitude, as amounts of money do.
function edgesOf(low: number, high: number, q1: number, q3: number): number[] {
  if (!(high > low)) return [low]
  const size = Math.max(Math.abs(low), Math.abs(high)), typical = Math.max(Math.abs(q1), Math.abs(q3))
  if (size > 8 * typical && typical > 0) {
    const unit = Math.max(Math.min(Math.abs(q1), Math.abs(q3)) / 2, typical / 200), from = Math.asinh(low / unit), to = Math.asinh(high / unit)
    return [...new Set(Array.from({ length: bins }, (_, i) => rounded(unit * Math.sinh(from + (to - from) * i / (bins - 1)))))]
  }
  const rough = (high - low) / bins, power = 10 ** Math.floor(Math.log10(rough)), step = power * ([1, 2, 2.5, 5].find(n => n * power >= rough) ?? 10)
  const first = Math.ceil(low / step)
  return Array.from({ length: Math.floor(high / step) - first + 1 }, (_, i) => Number(((first + i) * step).toPrecision(12)))
}

async function distributionOf(screen: object, signal: AbortSignal): Promise<Distribution | null> {
  const [total, low, high, ...quantiles] = await aggregates(screen, ["count(binned)", ...[4, 96, 10, 25, 50, 75, 90].map(p => `quantile(binned, ${p}%)`)], signal) as number[]
  if (!total) return null
  const edges = edgesOf(low, high, quantiles[1], quantiles[3])
  const below = [0, ...await aggregates(screen, edges.map(edge => `sum(if(binned < ${edge}, 1, 0))`), signal) as number[], total]
  return { edges, total, quantiles, counts: below.slice(1).map((n, i) => Math.max(0, n - below[i])) }
}

// useDistribution loads the distribution of a numeric field, and again whenever revision changes. Its value is null if no subject has the field.
export function useDistribution(q: Query, field: Field | null, revision = 0) {
  const { columns = [], ...universe } = screenOf({ ...q, where: "", sort: "", top: "" })
  const used = columns.some((c: { as?: string }) => c.as && field?.of.includes(c.as)) ? columns : []
  const screen = field?.type === "number" ? { ...universe, limit: 1, columns: [...used, { as: "binned", of: field.of }] } : null
  return useLoaded(async signal => screen ? distributionOf(screen, signal) : undefined, [JSON.stringify(screen), revision], 100)
}

// selected reports whether the middle of a bin satisfies a comparison.
function selected({ edges }: Distribution, bin: number, op: string, [a, b]: number[]): boolean {
  const v = bin === 0 ? -Infinity : bin === edges.length ? Infinity : (edges[bin - 1] + edges[bin]) / 2
  if (op === "=") return (edges[bin - 1] ?? -Infinity) <= a && a < (edges[bin] ?? Infinity)
  return op[0] === ">" ? v > a : op[0] === "<" ? v < a : op === "between" ? a <= v && v <= b : op !== "is missing"
}

interface Props {
  of: Distribution
  op: string
  values: number[]
}

const heightOf = (count: number, { counts }: Distribution) => count === 0 ? 0 : Math.max(4, 100 * count / Math.max(...counts))

// Bars is the small histogram of a chip.
export const Bars = ({ of, op, values }: Props) => <svg class="bars" viewBox={`0 0 ${of.counts.length} 100`} preserveAspectRatio="none" aria-hidden="true">
  {of.counts.map((count, i) => <rect key={i} class={selected(of, i, op, values) ? "in" : ""} x={i} width={1} y={100 - heightOf(count, of)} height={heightOf(count, of)} />)}
</svg>

// Histogram is the large one. Pressing or dragging on it calls pick with the nearest edge.
export function Histogram({ of, op, values, field, pick }: Props & { field: Field; pick: (v: number) => void }) {
  const { edges, counts } = of
  const point = (event: PointerEvent) => {
    const box = (event.currentTarget as HTMLElement).getBoundingClientRect()
    if (event.buttons) pick(edges[Math.min(edges.length - 1, Math.max(0, Math.round((event.clientX - box.left) / box.width * counts.length) - 1))])
  }
  const range = (i: number) => i === 0 ? `< ${brief(edges[0], field)}` : i === edges.length ? `≥ ${brief(edges[i - 1], field)}` : `${brief(edges[i - 1], field)} – ${brief(edges[i], field)}`
  const summary = fill(of.total === 1 ? t("{0} subject has a value: {1}") : t("{0} subjects have a value; the median is {1}"),
    display(of.total), display(of.quantiles[2], field))
  return <figure class="histogram">
    <div class="columns" role="img" aria-label={summary} onPointerDown={point} onPointerMove={point}>
      {counts.map((count, i) => <div key={i} title={`${range(i)}: ${display(count)}`} data-count={count}>
        <div class={selected(of, i, op, values) ? "in" : ""} style={{ height: `${heightOf(count, of)}%` }} />
      </div>)}
    </div>
    <div class="scale" aria-hidden="true">{[...new Set([0, edges.length >> 1, edges.length - 1])].map(i => <span key={i}>{brief(edges[i], field)}</span>)}</div>
    <figcaption>{summary}{edges.length > 2 && Math.abs((edges[1] - edges[0]) * (edges.length - 1) / (edges.at(-1)! - edges[0]) - 1) > 0.01 && ` · ${t("log scale")}`}</figcaption>
  </figure>
}
