import type { Staleness } from "./types.js"

// A lost connection is reported after `grace`, so that a quick failover shows nothing, but at most `overdue` after a missing heartbeat.
const grace = 3_000, overdue = 5_000 // milliseconds

/** Tracks the watches of a stream that have lost their connection, and when to report them. */
export class Outage<ID> {
  readonly #watches = new Map<ID, "connected" | "lost" | "reported">()
  #heard = { wall: 0, monotonic: 0 }
  #since = 0
  #due?: number
  #onLoss?: () => void

  /** Notes an event. */
  heard() {
    this.#heard = { wall: Date.now(), monotonic: performance.now() }
  }

  /** Notes a page of a watch. */
  connected(watch: ID) {
    this.#watches.set(watch, "connected")
    if (![...this.#watches.values()].includes("lost")) this.#due = undefined
  }

  /** Notes the end of a watch. */
  ended(watch: ID) {
    this.connected(watch)
    this.#watches.delete(watch)
  }

  /** Notes the end of a connection, whose events were at most `heartbeat` milliseconds apart. */
  lost(heartbeat: number) {
    const affected = this.#advance("connected", "lost")
    if (affected.length === 0 || this.#due !== undefined) return
    this.#since = Math.floor(this.#heard.wall / 1000)
    this.#due = Math.min(performance.now() + grace, this.#heard.monotonic + heartbeat + overdue)
    this.#onLoss?.()
  }

  #advance(from: "connected" | "lost", to: "lost" | "reported"): ID[] {
    const watches = [...this.#watches.keys()].filter(watch => this.#watches.get(watch) === from)
    for (const watch of watches) this.#watches.set(watch, to)
    return watches
  }

  /** Returns the result of `pending`, or undefined if a report is due first. */
  race<T>(pending: Promise<T>): Promise<T | undefined> {
    let timer: ReturnType<typeof setTimeout> | undefined
    return new Promise<T | undefined>((resolve, reject) => {
      pending.then(resolve, reject)
      this.#onLoss = () => {
        if (this.#due !== undefined) timer = setTimeout(() => resolve(undefined), Math.max(0, this.#due - performance.now()))
      }
      this.#onLoss()
    }).finally(() => {
      clearTimeout(timer)
      this.#onLoss = undefined
    })
  }

  /** Returns the last pages of the watches that are due, marked as stale. */
  report<P extends { stale?: Staleness }>(pages: Map<ID, P>): P[] {
    this.#due = undefined
    return this.#advance("lost", "reported").map(watch => {
      const page = pages.get(watch)!, since = Math.min(this.#since, page.stale?.since ?? Infinity)
      return { ...page, changes: [], stale: { code: "disconnected", since, message: "the connection to the server is silent or lost" } }
    })
  }
}
