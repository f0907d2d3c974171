import { KamaitachiError } from "./errors.js"

const minApplied = "X-Kamaitachi-Min-Applied"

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
   * A server repeats the header once it has the index, or names a lower index if its cluster was rebuilt.
   */
  async read(send: (init: RequestInit) => Promise<Response>, init: RequestInit, anyAge: boolean, continues: boolean): Promise<Response> {
    const index = anyAge ? 0 : this.#index, writes = this.#writes
    if (continues || index === 0 && !anyAge || new Headers(init.headers).has(minApplied)) return send(init)
    const response = await send({ ...init, headers: { ...init.headers, [minApplied]: String(index) } })
    const confirmed = indexIn(response, minApplied)
    if (confirmed !== undefined) {
      if (writes === this.#writes && !anyAge) this.#index = Math.min(this.#index, confirmed)
    } else if ((indexIn(response, "X-Kamaitachi-Applied") ?? index) < index) {
      await response.body?.cancel()
      const detail = `the response lacks this client's writes: let proxies pass the header ${minApplied}, and upgrade the servers to 0.7.0 or later`
      throw new KamaitachiError({ status: 502, detail })
    }
    return response
  }
}
