import { connected, KamaitachiError } from "./errors.js"
import { OwnWrites } from "./own-writes.js"
import { pause } from "./pause.js"

type Fetch = (url: string, init: RequestInit) => Promise<Response>

/** A response, and the URL of the server that sent it. */
export interface Served {
  response: Response
  url: string
}

// In milliseconds.
const avoidFor = 10_000, checkEvery = 2_000, checkTimeout = 3_000

// The POST requests that change nothing, and so may be repeated.
const queries = /^\/api\/v\d\/(backtest|explain|groups|history|panel|period|recent|screen|selection|snapshot|watch)\b/

/** Returns a signal that is aborted with either of two. */
const either = (own: AbortSignal, outer?: AbortSignal | null) => outer ? AbortSignal.any([own, outer]) : own

const discard = (served?: Served) => void served?.response.body?.cancel().catch(() => {}) // it may have failed already

/** Whether a request certainly has not reached a server. Only Node.js tells. */
const unsent = (error: unknown): boolean =>
  error instanceof Error && ("code" in error && ["ECONNREFUSED", "ENOTFOUND"].includes(String(error.code)) || unsent(error.cause))

/** The URLs of a cluster. Requests stay with one server until it fails or is behind. */
export class Servers {
  #urls: string[] // in order of preference
  readonly #avoidedUntil = new Map<string, number>()
  readonly #fetch: Fetch
  readonly #ownWrites = new OwnWrites()

  constructor(urls: readonly (string | URL)[], fetch: Fetch) {
    if (urls.length === 0) throw new TypeError("url is an empty list")
    this.#urls = [...new Set(urls.map(url => String(url).replace(/\/$/, "")))]
    this.#fetch = fetch
  }

  /** Makes a server the last choice. */
  avoid(url: string) {
    this.#urls = [...this.#urls.filter(other => other !== url), url]
    this.#avoidedUntil.set(url, performance.now() + avoidFor)
  }

  #prefer(url: string) {
    this.#urls = [url, ...this.#urls.filter(other => other !== url)]
  }

  /** Sends a request. A read gets the response of a server that is behind only if no other server responds. */
  async send(path: string, init: RequestInit, { anyAge = false, continues = false } = {}): Promise<Served> {
    const reads = init.method !== "POST" || queries.test(path), urls = this.#urls
    let stale: Served | undefined, failed: Served | undefined, lastError: unknown
    for (const url of urls) {
      if (stale && performance.now() < (this.#avoidedUntil.get(url) ?? 0)) continue
      let response: Response
      try {
        const hasAlternative = reads && (stale || url !== urls.at(-1))
        const send = (request: RequestInit) =>
          hasAlternative ? this.#whileAlive(url, path, request) : connected(this.#fetch(url + path, request), init.signal ?? undefined)
        response = await (reads ? this.#ownWrites.read(send, init, anyAge, continues) : send(init))
      } catch (error) {
        if (init.signal?.reason?.name !== "AbortError") this.avoid(url) // a timeout counts against the server
        if (init.signal?.aborted || !reads && !unsent(error)) throw error
        lastError = error
        continue
      }
      const served = { response, url }, unavailable = [502, 503, 504].includes(response.status)
      const good = !unavailable && !response.headers.has("X-Kamaitachi-Stale")
      if (!good) this.avoid(url)
      if (!reads) this.#ownWrites.acknowledge(response)
      if (!reads && good && response.ok) this.#prefer(url) // it is known to have the write
      if (stale && (!good || response.status === 410)) { // only the server that is behind may have the cursor
        discard(served)
      } else if (good || !reads) {
        discard(stale)
        discard(failed)
        return served
      } else if (unavailable) {
        discard(failed)
        failed = served
      } else {
        stale = served
      }
    }
    if (stale) {
      discard(failed)
      this.#prefer(stale.url)
      return stale
    }
    if (failed) return failed
    throw lastError
  }

  /** Awaits a response for as long as its server passes health checks: a query may be slow, but a host that is gone refuses nothing. */
  async #whileAlive(url: string, path: string, init: RequestInit): Promise<Response> {
    const attempt = new AbortController(), responded = new AbortController(), signal = either(attempt.signal, init.signal)
    const supervise = async () => {
      while (await pause(checkEvery, responded.signal)) {
        if (await this.#check(`${url}/livez`, responded.signal) !== "silent" || responded.signal.aborted) continue
        attempt.abort(new KamaitachiError({ status: 0, detail: `${url} does not respond` }))
      }
    }
    void supervise()
    try {
      return await connected(this.#fetch(url + path, { ...init, signal }), signal)
    } finally {
      responded.abort()
    }
  }

  async #check(url: string, signal: AbortSignal): Promise<"passed" | "failed" | "silent"> {
    const timeout = AbortSignal.timeout(checkTimeout)
    try {
      const response = await this.#fetch(url, { signal: either(timeout, signal) })
      await response.arrayBuffer()
      return response.ok ? "passed" : "failed"
    } catch {
      return timeout.aborted ? "silent" : "failed"
    }
  }

  /** Waits until a server is behind and another server is current, and prefers that one. Returns false if the signal is aborted first. */
  async awaitBetter(url: string, behind: () => boolean, signal: AbortSignal): Promise<boolean> {
    const others = this.#urls.filter(other => other !== url)
    while (others.length > 0 && await pause(checkEvery, signal)) {
      if (!behind()) continue
      const results = await Promise.all(others.map(other => this.#check(`${other}/readyz?current`, signal)))
      if (!results.includes("passed") || !behind() || signal.aborted) continue
      this.#prefer(others[results.indexOf("passed")])
      return true
    }
    return false
  }
}
