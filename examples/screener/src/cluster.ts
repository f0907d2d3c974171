// The connection to the cluster. Its token never leaves this process.
import { Client } from "kamaitachi"

const urls = (process.env.KAMAITACHI_URLS ?? "").split(",").map(url => url.trim().replace(/\/$/, ""))
if (!urls.every(url => /^https?:\/\//.test(url) && URL.canParse(url))) {
  console.error("set KAMAITACHI_URLS to the HTTP addresses of the nodes, such as https://a:8080,https://b:8080,https://c:8080")
  process.exit(2)
}

const headerTimeout = 5000 // milliseconds; a host that has lost power refuses no connection
let preferred = 0

/** Tries each node, starting with the one that responded last. Repeating a request is safe because the service only reads. */
async function failover(path: string, init: RequestInit): Promise<Response> {
  for (let node = preferred, left = urls.length - 1; ; node = (node + 1) % urls.length, left--) {
    init.signal?.throwIfAborted()
    const attempt = new AbortController()
    const timer = setTimeout(() => attempt.abort(new Error(`${urls[node]} does not respond`)), headerTimeout)
    init.signal?.addEventListener("abort", () => attempt.abort())
    try {
      const response = await fetch(urls[node] + path, { ...init, signal: attempt.signal })
      if (response.status < 500 || left === 0) {
        preferred = node
        return response
      }
      await response.body?.cancel()
    } catch (error) {
      if (left === 0) throw error
    } finally {
      clearTimeout(timer)
    }
  }
}

export const client = new Client({ url: "", token: process.env.KAMAITACHI_TOKEN, fetch: failover })
