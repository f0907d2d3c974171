import { KamaitachiError } from "./errors.js"

/** Returns a new token. The signal is aborted if that takes too long. */
export type GetToken = (options: { signal: AbortSignal }) => string | Promise<string>

/** One issue of a token. It is compared by identity, because a renewal may return the same text again. */
export interface Token {
  readonly text: string
  rejected?: boolean
}

const renewalTimeout = 10_000 // milliseconds

/** Awaits a promise, at most until the signal is aborted. */
function abortable<T>(pending: Promise<T>, signal?: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal?.reason)
    signal?.addEventListener("abort", abort)
    void pending.then(resolve, reject).finally(() => signal?.removeEventListener("abort", abort))
    if (signal?.aborted) abort()
  })
}

/** The tokens of a client. A token is used until a server rejects it, so the clock of the browser does not matter. */
export class Tokens {
  readonly #getToken: GetToken
  #current?: Token
  #renewal?: Promise<Token>

  constructor(getToken: GetToken, first?: string) {
    this.#getToken = getToken
    if (first) this.#current = { text: first }
  }

  /** Returns a token that has not been rejected. Concurrent callers share one renewal, which none of their signals cancels. */
  async get(signal?: AbortSignal): Promise<Token> {
    signal?.throwIfAborted()
    if (this.#current && !this.#current.rejected) return this.#current
    this.#renewal ??= this.#renew().finally(() => this.#renewal = undefined)
    return abortable(this.#renewal, signal)
  }

  async #renew(): Promise<Token> {
    const timeout = new AbortController(), { signal } = timeout
    const timer = setTimeout(() => timeout.abort(new Error(`no result within ${renewalTimeout / 1000} seconds`)), renewalTimeout)
    try {
      const text = await abortable(Promise.resolve(this.#getToken({ signal })), signal)
      if (typeof text !== "string" || !/^[!-~]+$/.test(text.trim())) throw new TypeError("the result is not a token")
      this.#current = { text: text.trim() }
      return this.#current
    } catch (cause) {
      if (cause instanceof KamaitachiError) throw cause // its status says whether to try again
      throw new KamaitachiError({ status: 0, detail: `getToken failed: ${cause}` }, { cause })
    } finally {
      clearTimeout(timer)
    }
  }
}
