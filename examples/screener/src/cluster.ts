// The browser's connection to the cluster. nginx serves the cluster and the page at one address.
import { Client, type LivePage, type Screen } from "kamaitachi"
import { interrupted, received } from "./status.js"

const retryAfter = 5_000 // milliseconds

export const client = new Client({
  url: "/",
  async getToken({ signal }) {
    const response = await fetch("token", { method: "POST", signal })
    if (!response.ok) throw new Error(`HTTP ${response.status}`)
    return response.text()
  },
})

const running = new Map<string, AbortController>()

/** Watches a screen until the next call with the same ID. `show` gets each page, or undefined while there is none to show. */
export async function follow(id: string, screen: Screen, show: (page?: LivePage) => void) {
  const own = new AbortController(), { signal } = own
  running.get(id)?.abort()
  running.set(id, own)
  interrupted(id)
  while (!signal.aborted) {
    try {
      // The client renews the token, resumes on another node, and marks the page as stale if either takes long.
      for await (const page of client.watch(screen, { signal, retryFor: Infinity, onRetry: console.warn })) {
        show(page)
        received(id, page.stale?.since)
      }
    } catch (error) { // such as a wrong secret or a missing screen, which an operator must fix
      if (signal.aborted) return
      console.error(error)
      show()
      interrupted(id)
    }
    await new Promise(resolve => setTimeout(resolve, retryAfter))
  }
}
