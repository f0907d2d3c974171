// The part "Cluster": nodes, and what they do.
import { h } from "preact"
import { useRef, useState } from "preact/hooks"
import { get } from "./api.js"
import { Activity } from "./activity.jsx"
import { bytes, duration, number } from "./format.js"
import { usePolled } from "./hooks.ts"
import { Trouble } from "./parts.jsx"
import { Breakers, Caches, Imports, Operations, Requests } from "./reports.jsx"
import { interval, rate, sample } from "./samples.js"
import { t } from "./words.js"

export function Cluster({ user, theme }) {
  const { value, error } = usePolled(() => sample(user), interval)
  // The last samples stay on the page during an outage.
  const latest = useRef([]), samples = latest.current = value ?? latest.current
  const now = samples[samples.length - 1]
  if (!now) return <Trouble error={error} />
  return <div class={error ? "cluster lost" : "cluster"}>
    <Trouble error={error} />
    <Stopped nodes={now.nodes} />
    <Silent nodes={now.nodes} />
    {now.total.nodes_up === now.total.node_count && now.total.reports === 0 && user.roles.includes("read") && <p class="card">{t("There is no data yet")}{" — "}<a href="#/screener">{t("load the sample or import a file")}</a></p>}
    <Summary total={now.total} />
    <Nodes now={now} before={samples[samples.length - 2]} />
    <Activity samples={samples} theme={theme} />
    {now.requests && <Requests rows={now.requests} />}
    <div class="pairs">
      {now.imports && <Imports now={now} before={samples[samples.length - 6] || samples[0]} />}
      <Caches nodes={now.nodes} />
      {now.breakers && <Breakers states={now.breakers} />}
    </div>
    {now.breakers && <Operations rows={now.operations} />}
    {user.roles.includes("admin") && <Reset />}
  </div>
}

// Stopped says what the cluster can no longer do. A slave names its master, which a gateway may not list.
function Stopped({ nodes }) {
  const up = nodes.filter(n => n.up !== 0), all = is => up.length > 0 && up.every(is)
  const faults = [
    up.length === 0 && t("No node answers, reads and writes have stopped."),
    all(n => n.role === "slave" && !n.master) && t("No master, writes have stopped."),
    all(n => n.stream_unusable) && `${t("No node can use the log, writes have stopped.")} ${up[0].stream_problem}`,
    all(n => n.shard_min_readers === 0) && t("A shard has no node, queries that need it fail."),
  ]
  return faults.filter(Boolean).map(fault => <p key={fault} class="notice" role="alert"><strong data-figure="stopped">{fault}</strong></p>)
}

// Silent says which nodes do not answer.
function Silent({ nodes }) {
  const silent = nodes.filter(n => n.up === 0)
  return silent.length > 0 && <p class="notice" role="alert"><strong data-figure="silent">{silent.length}</strong> {t("of")} {nodes.length} {t(silent.length === 1 ? "nodes does not answer" : "nodes do not answer")}: {silent.map(n => n.address).join(", ")}</p>
}

// Summary has the totals of the nodes that answer. Without such a node they are unknown.
function Summary({ total }) {
  const shown = value => typeof value !== "number" ? value : total.nodes_up > 0 ? number(value) : "–"
  const figures = [["Nodes up", `${total.nodes_up} ${t("of")} ${total.node_count}`], ["Subjects", total.subjects], ["Reports", total.reports], ["Values", total.values], ["Applied index", total.applied_index]]
  return <dl class="summary">
    {figures.map(([name, value]) => <div key={name}><dt>{t(name)}</dt><dd data-figure={name} class={name === "Nodes up" && total.nodes_up < total.node_count ? "bad" : ""}>{shown(value)}</dd></div>)}
  </dl>
}

const dataBytes = n => (n.columns_bytes || 0) + (n.history_bytes || 0)

function Nodes({ now, before }) {
  const seconds = before ? now.time - before.time : 1
  const was = new Map(before ? before.nodes.map(n => [n.address, n]) : [])
  return <section>
    <h2>{t("Nodes")}</h2>
    <ul class="nodes">{now.nodes.map(n => <Node key={n.address} n={n} perSecond={rate(was.get(n.address)?.total_requests, n.total_requests, seconds)} />)}</ul>
  </section>
}

function Node({ n, perSecond }) {
  const up = n.up !== 0, role = up ? n.role : "down"
  const behind = n.lag ?? n.stream_lag
  const lag = behind === undefined ? [] : [["Lag", number(behind), behind > 0 ? "warn" : ""]]
  const figures = up ? [
    ["Requests/s", perSecond === null ? "" : number(Math.round(perSecond))],
    ["Applied index", number(n.applied_index)], ...lag, ["Memory of data", bytes(dataBytes(n))],
    ["Sync of the disk", duration(n.disk_sync_seconds), n.disk_slow ? "bad" : ""], ["Up for", duration(n.uptime_seconds)], ["Version", n.version],
  ] : []
  const used = 1 - n.disk_free_bytes / n.disk_total_bytes
  return <li data-node={n.address} class={role}>
    <h3><span class="dot" aria-hidden="true" />{n.address} <span class="role" data-figure="Role">{t(role)}</span></h3>
    {up ? <dl>{figures.map(([name, value, how]) => <div key={name}><dt>{t(name)}</dt><dd class={how} data-figure={name}>{value}</dd></div>)}</dl> : <p class="bad">{n.error}</p>}
    {up && n.disk_total_bytes > 0 && <p class="disk"><span class="meter" aria-hidden="true"><span class={n.disk_low ? "low" : ""} style={{ width: `${(100 * used).toFixed(1)}%` }} /></span>
      <span class={n.disk_low ? "bad" : ""}><span data-figure="Free disk">{bytes(n.disk_free_bytes)}</span> {t("free of")} <span data-figure="Disk">{bytes(n.disk_total_bytes)}</span></span></p>}
  </li>
}

function Reset() {
  const [said, setSaid] = useState(null)
  const reset = async () => {
    try {
      await get("kamaitachi/api/data/v1/cache/reset", { body: {} })
      setSaid(<span role="status">{t("The counters are reset.")}</span>)
    } catch (refused) {
      setSaid(<Trouble error={refused} />)
    }
  }
  return <p><button type="button" onClick={reset}>{t("Reset counters")}</button> {said}</p>
}
