import type { EventSourceMessage } from "eventsource-parser"
import { KamaitachiError } from "./errors.js"
import { events } from "./events.js"
import { bind } from "./expression.js"
import { Outage } from "./outage.js"
import { pause } from "./pause.js"
import type { Served, Servers } from "./servers.js"
import type { Token } from "./tokens.js"
import type { Row, Schemas, Screen } from "./types.js"

export type WatchQuery = { screen: Screen } | { snapshot: Schemas["SnapshotQuery"] } | { select_snapshot: Schemas["SelectSnapshotQuery"] }

export interface WatchOptions {
  signal?: AbortSignal
  /** Allows the first page to miss this client's own writes. */
  anyAge?: boolean
  /** The lowest index of the first page, such as that of another client's write. */
  minIndex?: number
  /** For how long to reconnect before the error is thrown, in milliseconds. Default: one minute. */
  retryFor?: number
  /** Is called before each attempt to reconnect after a failure. The expiry of a token that `getToken` renews is not a failure. */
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
  /** What led to this page; absent if it was sent whole, and empty if only `stale` or the counts differ. */
  changes?: RowChange[]
  error?: undefined
}

/** The end of one of several watches. */
export interface WatchFailure<ID extends string = string> {
  watch: ID
  error: KamaitachiError
}

type Open = (options: { body: object; headers: Record<string, string>; signal: AbortSignal }) => Promise<Served & { token?: Token }>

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

// In milliseconds.
const firstPageTimeout = 60_000, heartbeatSlack = 4_000, minBackoff = 100, maxBackoff = 3_000

type Events<ID extends string> = AsyncGenerator<LivePage<ID> | WatchFailure<ID>, void>

/** Several watches, on one connection after another. */
class Stream<ID extends string> {
  readonly pages = new Map<ID, LivePage<ID>>()
  readonly outage = new Outage<ID>()
  readonly #headers: Record<string, string> = { Accept: "text/event-stream" }
  #watches: { id: string }[]
  #heartbeat = 0

  constructor(private open: Open, private servers: Servers, queries: Record<ID, WatchQuery>) {
    this.#watches = Object.entries<WatchQuery>(queries).map(([id, q]) => ({ ...("screen" in q ? { screen: bind(q.screen) } : q), id }))
  }

  /** Yields the events of all connections. */
  async *run(signal: AbortSignal, { minIndex, retryFor = 60_000, onRetry }: WatchOptions): Events<ID> {
    for (let failures = 0, failedAt = 0; this.#watches.length;) {
      try {
        for await (const event of this.#connection(signal, this.pages.size ? undefined : minIndex)) { // a rebuilt cluster may never reach it
          if (!event.error) failures = 0
          yield event
        }
      } catch (error) {
        if (failures++ === 0) failedAt = performance.now()
        if (signal.aborted || !(error instanceof KamaitachiError) || !error.transient || performance.now() - failedAt >= retryFor) throw error
        onRetry?.(error)
        await pause(Math.min(minBackoff * 2 ** failures, maxBackoff) * (0.5 + Math.random() / 2), signal)
      }
    }
  }

  /** Yields the events of one connection. It returns when no watch is left, in order to move to a current server, or to renew the token. */
  async *#connection(outer: AbortSignal, minIndex?: number): Events<ID> {
    const leave = new AbortController(), abort = () => leave.abort(outer.reason)
    let patience = firstPageTimeout, behind = false, server: string | undefined
    let token: Token | undefined, hasPage = false
    const open = async (signal: AbortSignal) => {
      const served = await this.open({ body: { watches: this.#watches, min_index: minIndex }, headers: this.#headers, signal })
      server = served.url
      token = served.token
      void this.servers.awaitBetter(server, () => behind, signal).then(found => found && leave.abort())
      return served.response
    }
    outer.throwIfAborted()
    outer.addEventListener("abort", abort)
    try {
      for await (const message of events(open, () => patience, leave.signal)) {
        if (token && message.event === "end" && JSON.parse(message.data).status === 401) {
          token.rejected = true
          if (hasPage) break // a token that never gets a page counts as a failure, with its backoff
        }
        const event = this.#apply(message)
        if (!event) continue
        if (!event.error) {
          hasPage = true
          patience = Math.min(3 * this.#heartbeat, this.#heartbeat + heartbeatSlack)
          behind = event.stale?.code === "node_behind"
        }
        yield event
        if (!this.#watches.length) return
      }
      this.outage.lost(this.#heartbeat) // shows only if the renewal is slow
      await pause(minBackoff, outer)
    } catch (error) {
      outer.throwIfAborted()
      this.outage.lost(this.#heartbeat)
      if (server !== undefined) this.servers.avoid(server)
      if (!leave.signal.aborted) throw error
    } finally {
      outer.removeEventListener("abort", abort)
    }
  }

  /** Returns what an event of the server means for its watch; undefined for a heartbeat. */
  #apply({ event, id, data }: EventSourceMessage): LivePage<ID> | WatchFailure<ID> | undefined {
    const message = JSON.parse(data)
    if (id) this.#headers["Last-Event-ID"] = id
    if (event === "end") throw new KamaitachiError({ ...message, status: 503 }) // the next request tells whether the cause lasts
    this.outage.heard()
    if (event === "error") {
      this.#watches = this.#watches.filter(w => w.id !== message.watch)
      this.outage.ended(message.watch)
      return { watch: message.watch, error: new KamaitachiError(message) }
    }
    if (event !== "page" && event !== "change") return
    const old = this.pages.get(message.watch)!
    const changes = message.changes?.map((change: Schemas["RowChange"]) => named(old, change))
    const page: LivePage<ID> = event === "page" ? message : { ...old, ...message, changes, data: applied(old.data, changes) }
    if (!message.stale) delete page.stale
    if (!message.left_out) delete page.left_out
    this.pages.set(page.watch, page)
    this.outage.connected(page.watch)
    this.#heartbeat = page.heartbeat_ms
    return page
  }
}

/** Yields the events of watches. While it reconnects, it yields their last pages again, marked as stale. */
export async function* follow<ID extends string>(open: Open, servers: Servers, queries: Record<ID, WatchQuery>, options: WatchOptions): Events<ID> {
  const stream = new Stream(open, servers, queries), stop = new AbortController(), abort = () => stop.abort(options.signal?.reason)
  const source = stream.run(stop.signal, options)
  const copy = (page: LivePage<ID>) => ({ ...page, data: [...page.data] }) // the caller may sort it
  options.signal?.throwIfAborted()
  options.signal?.addEventListener("abort", abort)
  try {
    for (let next = source.next(); ;) {
      const result = await stream.outage.race(next)
      if (!result) {
        yield* stream.outage.report(stream.pages).map(copy)
        stop.signal.throwIfAborted()
        continue
      }
      if (result.done) return
      yield result.value.error ? result.value : copy(result.value)
      next = source.next()
    }
  } finally {
    options.signal?.removeEventListener("abort", abort)
    stop.abort()
    await source.return()
  }
}
