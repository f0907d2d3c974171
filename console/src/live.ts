// Screens that follow writes.
import type { Schemas, Staleness } from "kamaitachi"
import { useEffect, useState } from "preact/hooks"
import { client, get } from "./api.js"
import { useVisible } from "./hooks.ts"
import { rowsOf, screenOf, toHash } from "./query.js"
import type { Answer, Notice, Query, Row } from "./types.ts"

// fedTables returns the tables that feeds write to. They only decide whether a screen starts live, so a failure does not keep it from opening.
export const fedTables = (signal?: AbortSignal): Promise<string[]> =>
  get("api/v2/feeds", { signal }).then(({ data }) => data.map((feed: Schemas["Feed"]) => feed.table), () => [])

// ticksOf compares a row with its previous version, if it had one.
function ticksOf(row: Row, old?: Row): Row["ticks"] {
  if (!old) return {}
  let ticks = old.ticks
  for (const [name, now] of Object.entries(row.data)) {
    const was = old.data[name]
    if (String(now) === String(was)) continue
    ticks = { ...ticks }
    if (typeof now === "number" && typeof was === "number") ticks[name] = now > was ? "rose" : "fell"
    else delete ticks[name]
  }
  return ticks
}

// follow calls show with the pages of all queries whenever one changes, until it is aborted or fails for good.
// It also passes the earliest staleness among the pages.
async function follow(queries: Query[], signal: AbortSignal, show: (answers: Answer[], stale?: Staleness) => void) {
  const answers: Answer[] = [], watches = Object.fromEntries(queries.map((q, i) => [i, { screen: screenOf(q) }]))
  const delays: (Staleness | undefined)[] = []
  for await (const page of client().watchAll(watches, { signal, retryFor: Infinity })) {
    if (page.error) throw page.error
    const i = Number(page.watch), q = queries[i], old = answers[i] && new Map(answers[i].rows.map(row => [row.subject, row]))
    answers[i] = { q, total: page.total, universe: page.universe, leftOut: page.left_out,
      rows: rowsOf(q, page).map((row: Row) => ({ ...row, ticks: old && ticksOf(row, old.get(row.subject)) })) }
    delays[i] = page.stale
    if (queries.every((_, n) => answers[n])) show([...answers], delays.filter(stale => !!stale).sort((a, b) => a.since - b.since)[0])
  }
}

// liveNotices replaces what the notices of a read say about delays with the present state of its watch.
export function liveNotices(notices: Notice[] = [], stale?: Staleness): Notice[] {
  const lasting = notices.filter(({ code }) => !["feed_stopped", "data_late", "node_behind"].includes(code))
  return stale ? [{ ...stale, count: 0 }, ...lasting] : lasting
}

export interface Live {
  state: "off" | "connecting" | "live" | "delayed" | "failed"
  stale?: Staleness // while it is delayed
  answers: Answer[] // one per query, or none yet
  error?: Error
}

// rejectedWait is the number of milliseconds after which a rejected watch is tried again. Somebody may have defined the formula that it lacked.
const rejectedWait = 5000

// useLive watches complete screens over one connection. After they change, the previous answers stay,
// and are not current, until the new ones arrive. A hidden tab disconnects, because a browser has only
// six connections to a server.
export function useLive(queries: Query[]): Live & { current: boolean } {
  const [live, setLive] = useState<Live>({ state: queries.length ? "connecting" : "off", answers: [] })
  const visible = useVisible(), identity = queries.map(q => toHash(q)).join()
  useEffect(() => {
    if (queries.length === 0) return setLive({ state: "off", answers: [] })
    const stop = new AbortController()
    setLive(({ answers }) => ({ state: "connecting", answers }))
    if (!visible) return
    let retry: ReturnType<typeof setTimeout> | undefined
    const watch = () => follow(queries, stop.signal, (answers, stale) => setLive({ state: stale ? "delayed" : "live", answers, stale })).catch(error => {
      if (stop.signal.aborted) return
      setLive(last => ({ ...last, state: "failed", stale: undefined, error }))
      retry = setTimeout(watch, rejectedWait)
    })
    watch()
    return () => {
      stop.abort()
      clearTimeout(retry)
    }
  }, [identity, visible])
  return { ...live, current: live.answers.map(a => toHash(a.q)).join() === identity }
}
