import { pause } from "./pause.js"

const minApplied = "X-Kamaitachi-Min-Applied"

// How long a server of release 0.6.0 may take to show a write, and the pause between two attempts, in milliseconds.
const catchUpFor = 5_000, catchUpEvery = 50

/** Returns the index in a header, if the response has it. */
function indexIn(response: Response, name: string): number | undefined {
  const text = response.headers.get(name)
  return text === null ? undefined : Number(text)
}

/** Makes reads see the writes of a client, by the highest applied index of those writes. */
export class OwnWrites {
  #index = 0
  #writes = 0

  /** Notes the response to a write. */
  acknowledge(response: Response) {
    if (!response.ok) return
    this.#index = Math.max(this.#index, indexIn(response, "X-Kamaitachi-Applied") ?? 0)
    this.#writes++
  }

  /**
   * Sends a read to one server. `continues` says that it asks for a later page of a cursor, which keeps the index of its first page.
   *
   * A server repeats the header once it has the index, or names a lower index if its cluster was rebuilt. A server of release 0.6.0
   * ignores the header, so the read is repeated until its response shows the index.
   */
  async read(send: (init: RequestInit) => Promise<Response>, init: RequestInit, anyAge: boolean, continues: boolean): Promise<Response> {
    const index = anyAge ? 0 : this.#index, writes = this.#writes
    if (continues || index === 0 && !anyAge || new Headers(init.headers).has(minApplied)) return send(init)
    // The response to a watch has no index to compare, but every release resumes a watch at the index of Last-Event-ID.
    const watches = new Headers(init.headers).get("Accept") === "text/event-stream"
    const plain = watches && index > 0 ? { ...init, headers: { "Last-Event-ID": String(index), ...init.headers } } : init
    let request: RequestInit = { ...plain, headers: { ...plain.headers, [minApplied]: String(index) } }
    for (const giveUpAt = performance.now() + catchUpFor; ;) {
      let response: Response
      try {
        response = await send(request)
      } catch (error) {
        // A browser reports a header that the server does not allow as a TypeError without a cause.
        const cause = error instanceof Error ? error.cause : undefined
        if (request === plain || !(cause instanceof TypeError) || cause.cause !== undefined) throw error
        request = plain
        continue
      }
      const confirmed = indexIn(response, minApplied), shown = confirmed ?? indexIn(response, "X-Kamaitachi-Applied") ?? index
      if (shown >= index || response.headers.has("X-Kamaitachi-Stale") && confirmed === undefined) return response
      if (confirmed !== undefined || performance.now() >= giveUpAt) {
        if (writes === this.#writes) this.#index = Math.min(this.#index, shown) // the cluster does not have the index
        return response
      }
      await response.body?.cancel()
      await pause(catchUpEvery, init.signal ?? new AbortController().signal)
    }
  }
}
