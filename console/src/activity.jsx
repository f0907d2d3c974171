// The charts of the cluster: what it did in the last minutes.
import { h } from "preact"
import { Chart } from "./chart.tsx"
import { bytes, duration, number } from "./format.js"
import { between, quantile, rate, sum } from "./samples.js"
import { t } from "./words.js"

// What memory is used for, by the figures of the nodes.
const uses = [["Newest reports", "columns_bytes"], ["History", "history_bytes"], ["Sorted indexes", "orders_bytes"], ["Columns of screens", "screen_columns_bytes"],
  ["Kept replies", "reply_cache_bytes"], ["Blocks of history", "block_cache_bytes"]]

// Lookups that were answered, and that were not, by cache.
export const caches = [["Queries without the disk", "cache_hits", "cache_misses"], ["Kept replies", "reply_cache_hits", "reply_cache_misses"],
  ["Blocks of history", "block_cache_hits", "block_cache_misses"]]

// hitRate returns the percentage of lookups that were answered, or null without any.
export const hitRate = (hits, misses) => hits + misses > 0 ? 100 * hits / (hits + misses) : null

// hits returns the hit rate of each step; where nothing was looked up it is that of the step before.
function hits(samples, found, missed) {
  let last = hitRate(sum(samples[0].nodes, found), sum(samples[0].nodes, missed))
  return samples.map((s, i) => {
    const grew = name => i === 0 ? 0 : Math.max(0, sum(s.nodes, name) - sum(samples[i - 1].nodes, name))
    return last = hitRate(grew(found), grew(missed)) ?? last
  })
}

export function Activity({ samples, theme }) {
  const times = samples.map(s => s.time), now = samples[samples.length - 1]
  const steps = f => samples.map((s, i) => i === 0 ? null : f(samples[i - 1], s))
  const percent = v => v === null ? "" : `${number(Math.round(v * 10) / 10)} %`
  const within = (name, share) => ({ name, figure: `within_${share}`, values: steps((a, b) => quantile(between(a, b), share)).map(v => v === null ? null : v * 1000), show: v => duration(v / 1000) })
  const used = uses.filter(([, figure]) => sum(now.nodes, figure) > 0)
  const looked = caches.filter(([, found, missed]) => sum(now.nodes, found) + sum(now.nodes, missed) > 0)
  return <section class="charts" aria-label={t("Activity")}>
    <Chart theme={theme} title={t("Requests per second")} times={times}
      lines={[{ name: t("All nodes"), figure: "total_requests", values: steps((a, b) => rate(sum(a.nodes, "total_requests"), sum(b.nodes, "total_requests"), b.time - a.time)), show: v => number(Math.round(v)) }]} />
    {now.breakers && <Chart theme={theme} title={t("Latency, ms")} times={times} lines={[within(t("99 of 100"), 0.99), within(t("half of the requests"), 0.5)]} />}
    <Chart theme={theme} title={t("Hit rates, %")} times={times} most={100} lines={looked.map(([name, found, missed]) => ({ name: t(name), figure: found, values: hits(samples, found, missed), show: percent }))} />
    <Chart theme={theme} title={t("Memory by use, MiB")} times={times} stacked
      lines={used.map(([name, figure]) => ({ name: t(name), figure, values: samples.map(s => sum(s.nodes, figure) / 2 ** 20), show: v => bytes(v * 2 ** 20) }))} />
  </section>
}
