import { KamaitachiError } from "./errors.js"
import { events } from "./events.js"
import { bind } from "./expression.js"
import type { Row, Schemas, Screen } from "./types.js"

export type WatchQuery = { screen: Screen } | { snapshot: Schemas["SnapshotQuery"] } | { select_snapshot: Schemas["SelectSnapshotQuery"] }

export interface WatchOptions {
  signal?: AbortSignal
  /** The lowest index of the first page, such as that of a write. */
  minIndex?: number
  /** For how long to reconnect before the error is thrown, in milliseconds. Default: one minute. */
  retryFor?: number
  /** Is called before each attempt to reconnect. */
  onRetry?: (error: KamaitachiError) => void
}

/** What happened to a row. Without `from` it has entered, and without `to` it has left. */
export interface RowChange extends Omit<Schemas["RowChange"], "columns" | "values"> {
  subject: string
  /** The values that changed, unless `row` has all. */
  data?: Row["data"]
}

/** The current page of a watch. A row that has not changed is the same object as before, and must not be modified. */
export interface LivePage<ID extends string = string> extends Omit<Schemas["PageEvent"], "watch"> {
  watch: ID
  /** What led to this page; absent if it was sent whole. */
  changes?: RowChange[]
  error?: undefined
}

/** The end of one of several watches. */
export interface WatchFailure<ID extends string = string> {
  watch: ID
  error: KamaitachiError
}

type Open = (options: { body: object; headers: Record<string, string>; signal: AbortSignal }) => Promise<Response>

/** Gives a change the names for which it has only positions. */
function named(old: LivePage, { columns, values, ...change }: Schemas["RowChange"]): RowChange {
  const subject = (change.row ?? old.data[change.from!]).subject.subject
  if (!values) return { ...change, subject }
  return { ...change, subject, data: Object.fromEntries(values.map((value, i) => [old.columns[columns?.[i] ?? i], value])) }
}

/** Applies changes. The rows that none of them names keep their order, and fill the gaps. */
function applied(old: Row[], changes: RowChange[]): Row[] {
  const taken = new Set(changes.map(c => c.from)), placed = new Map<number, Row>()
  for (const { from, to, row, data } of changes) {
    const base = row ?? old[from!]
    if (to !== undefined) placed.set(to, data ? { ...base, data: { ...base.data, ...data } } : base)
  }
  const rest = old.filter((_, i) => !taken.has(i))
  let next = 0
  return Array.from({ length: placed.size + rest.length }, (_, i) => placed.get(i) ?? rest[next++])
}

/** Waits, at most until the signal is aborted. */
function pause(milliseconds: number, signal?: AbortSignal): Promise<void> {
  return new Promise(resolve => {
    const end = () => {
      clearTimeout(timer)
      signal?.removeEventListener("abort", end)
      resolve()
    }
    const timer = setTimeout(end, milliseconds)
    signal?.addEventListener("abort", end)
  })
}

// In milliseconds.
const firstPageTimeout = 60_000, minBackoff = 100, maxBackoff = 3_000

export async function* follow<ID extends string>(
  open: Open, queries: Record<ID, WatchQuery>, { signal, minIndex, retryFor = 60_000, onRetry }: WatchOptions,
): AsyncGenerator<LivePage<ID> | WatchFailure<ID>, void> {
  let watches = Object.entries<WatchQuery>(queries).map(([id, q]) => ({ ...("screen" in q ? { screen: bind(q.screen) } : q), id }))
  const pages = new Map<ID, LivePage<ID>>(), headers: Record<string, string> = { Accept: "text/event-stream" }
  for (let failures = 0, failedAt = 0; watches.length;) {
    let patience = firstPageTimeout
    try {
      const body = { watches, min_index: pages.size ? undefined : minIndex } // a rebuilt cluster may never reach it
      for await (const { event, id, data } of events(signal => open({ body, headers, signal }), () => patience, signal)) {
        const message = JSON.parse(data)
        if (id) headers["Last-Event-ID"] = id
        if (event === "end") throw new KamaitachiError({ ...message, status: 503 }) // the next request tells whether the cause lasts
        if (event === "error") {
          watches = watches.filter(w => w.id !== message.watch)
          yield { watch: message.watch, error: new KamaitachiError(message) }
          if (!watches.length) return
        } else if (event === "page" || event === "change") {
          const old = pages.get(message.watch)!
          const changes = message.changes?.map((change: Schemas["RowChange"]) => named(old, change))
          const page: LivePage<ID> = event === "page" ? message : { ...old, ...message, changes, data: applied(old.data, changes) }
          pages.set(page.watch, page)
          patience = 3 * page.heartbeat_ms
          failures = 0
          yield { ...page, data: [...page.data] } // the caller may sort it
        }
      }
    } catch (error) {
      if (failures++ === 0) failedAt = performance.now()
      if (signal?.aborted || !(error instanceof KamaitachiError) || !error.transient || performance.now() - failedAt >= retryFor) throw error
      onRetry?.(error)
      await pause(Math.min(minBackoff * 2 ** failures, maxBackoff) * (0.5 + Math.random() / 2), signal)
    }
  }
}
