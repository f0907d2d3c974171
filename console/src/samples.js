// What a cluster does over time: figures that are asked for again and again while somebody looks.
import { ask, get, isOutage } from "./api.js"

export const interval = 2000 // ms between two samples
const kept = 300 // samples: ten minutes
let samples = []

// sample asks for the figures of now, as far as the user may see them, and returns all that are kept.
export async function sample(user) {
  const monitors = user.roles.includes("monitor"), admin = user.roles.includes("admin"), imports = user.roles.some(role => role === "read" || role === "write") && !user.tables.length
  const list = path => get(path).then(answer => answer.data)
  // A cluster in trouble may fail these lists, and that is when its nodes must be shown.
  const optional = path => list(path).catch(error => {
    if (!isOutage(error)) throw error
    return null
  })
  const [cluster, text, breakers, requests, loads] = await Promise.all([
    list("api/v2/cluster"), monitors ? ask("metrics").then(r => r.text()) : "", monitors ? get("metrics/circuit_breaker") : null,
    admin ? optional("api/v2/requests") : null, imports ? optional("api/v2/imports") : null,
  ])
  const nodes = cluster.nodes.map(n => ({ address: n.node, ...n.figures }))
  const now = { time: Date.now() / 1000, total: cluster.total, nodes, operations: readTimings(text), breakers: breakers && Object.values(breakers), requests: requests && requests.filter(r => !isOwn(r)), imports: loads }
  const last = samples[samples.length - 1]
  if (last && last.total.uptime_seconds > now.total.uptime_seconds) samples = [] // another process answers
  samples = [...samples, now].slice(-kept)
  return samples
}

// sum adds up a figure of the nodes that answer.
export const sum = (nodes, name) => nodes.reduce((all, n) => all + (n[name] || 0), 0)

// readTimings reads the histograms of requests out of /metrics: for each operation and protocol the number of requests, of
// failed ones, and how many took at most so many seconds.
export function readTimings(text) {
  const found = new Map()
  for (const line of text.split("\n")) {
    const match = /^kamaitachi_request_duration_seconds_(bucket|count)\{(.*)\} (\S+)$/.exec(line)
    if (!match) continue
    const labels = Object.fromEntries([...match[2].matchAll(/(\w+)="([^"]*)"/g)].map(m => [m[1], m[2]]))
    const key = `${labels.operation} ${labels.protocol}`
    if (!found.has(key)) found.set(key, { key, operation: labels.operation, protocol: labels.protocol, count: 0, failed: 0, buckets: new Map() })
    const row = found.get(key), n = Number(match[3])
    if (match[1] === "count") {
      row.count += n
      if (labels.outcome !== "success") row.failed += n
    } else {
      const within = labels.le === "+Inf" ? Infinity : Number(labels.le)
      row.buckets.set(within, (row.buckets.get(within) || 0) + n)
    }
  }
  return [...found.values()].filter(row => row.count > 0)
}

// quantile returns how many seconds a share of the requests took at most, as Prometheus estimates it from buckets.
export function quantile(buckets, share) {
  const sorted = [...buckets].sort((a, b) => a[0] - b[0])
  const total = sorted.length ? sorted[sorted.length - 1][1] : 0
  if (total === 0) return null
  let under = 0, below = 0
  for (const [within, n] of sorted) {
    if (n >= share * total) return within === Infinity ? under : under + (within - under) * (share * total - below) / (n - below)
    under = within
    below = n
  }
  return under
}

// What the page itself asks for its figures is no work of the cluster.
const own = ["metrics", "cluster", "requests", "imports", "breakers", "console"]

// The same as the log of slow requests names it; a gateway asks its nodes in turn.
const ownOperations = ["STATS", "REQUESTS", "IMPORTS", "CLUSTER"]

// isOwn reports whether a slow request is one of those that the page itself makes.
const isOwn = r => ownOperations.includes(r.operation) || /^GET \/(metrics|console|api\/v2\/whoami)/.test(r.operation)

// between returns the buckets of all operations that were counted between two samples, without what the page itself asks.
export function between(before, after) {
  const sum = new Map()
  const add = (sample, sign) => {
    for (const row of sample.operations) {
      if (row.protocol === "http" && own.includes(row.operation)) continue
      for (const [within, n] of row.buckets) sum.set(within, (sum.get(within) || 0) + sign * n)
    }
  }
  add(after, 1)
  add(before, -1)
  return sum
}

// rate returns how much a counter grew a second.
export const rate = (before, after, seconds) => before === undefined || after < before ? null : (after - before) / seconds
