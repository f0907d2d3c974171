// The browser's connection to the cluster. nginx serves the cluster and the page at one address.
import { Client, KamaitachiError, type History, type LivePage, type Screen } from "kamaitachi"
import { useEffect, useState } from "preact/hooks"
import { useStatus } from "./status.js"

const grace = 3_000, retryAfter = 5_000, historyTimeout = 20_000, historyInterval = 30_000 // milliseconds
const unavailable = "Market data is unavailable."

export const client = new Client({
  url: "/",
  async getToken({ signal }) {
    const response = await fetch("token", { method: "POST", signal })
    if (!response.ok) throw new Error(`HTTP ${response.status}`)
    return response.text()
  },
})

const now = () => Date.now() / 1000
const sleep = (milliseconds: number) => new Promise(resolve => setTimeout(resolve, milliseconds))
const statusOf = (error: unknown) => error instanceof KamaitachiError ? error.status : undefined

/** Logs an error, and returns what the customer should read. */
export function explain(error: unknown): string {
  console.error(error)
  if (statusOf(error) === 410) return "These results have expired. Resume to see the current ones."
  if (statusOf(error) === 429) return "Too many requests. Wait a moment, or close some tabs."
  return unavailable
}

/** Repeats a task until the component is removed or `key` changes. After an error, it calls `failed` and waits. */
function useLoop(key: string, task: (signal: AbortSignal) => Promise<void>, failed: (problem: string) => void) {
  async function run(signal: AbortSignal) {
    while (!signal.aborted) {
      await task(signal).catch(error => {
        if (!signal.aborted) failed(explain(error))
        return sleep(retryAfter)
      })
    }
  }
  useEffect(() => {
    const stop = new AbortController()
    void run(stop.signal)
    return () => stop.abort()
  }, [key])
}

/** Watches a saved screen. While `pending`, the page is absent or, for a few seconds, belongs to the previous request. */
export function useWatch(screen: Screen) {
  const request = JSON.stringify(screen)
  const [state, setState] = useState<{ page?: LivePage; request?: string; since?: number; problem?: string }>({})
  const pending = state.request !== request
  useLoop(request, async signal => {
    setState(old => ({ ...old, request: undefined }))
    // The client renews the token, resumes on another node, and marks the page as stale if either takes long.
    for await (const page of client.watch(screen, { signal, retryFor: Infinity, onRetry: console.warn })) {
      setState({ page, request, since: page.stale?.since })
    }
  }, problem => setState(old => ({ problem, since: old.since ?? now() })))

  // The client reports no delay before a first page. If that page is late, the previous request's rows must not pass for its result.
  useEffect(() => {
    if (!pending) return
    const began = now()
    const timer = setTimeout(() => setState(old => old.request ? old : { problem: old.problem ?? unavailable, since: old.since ?? began }), grace)
    return () => clearTimeout(timer)
  }, [pending])
  useStatus({ hasData: !!state.page, since: state.since })
  return { ...state, pending }
}

/** Reads a watched stock's newest reports in today's shares. History cannot be watched, so it is read at intervals, and when `version` changes. */
export function useHistory(saved: string, watched: LivePage, limit: number, version: unknown) {
  const { subject } = watched.data[0].subject, key = JSON.stringify([saved, subject, limit, version])
  const [state, setState] = useState<{ reports?: History["data"]; key?: string; since?: number; problem?: string }>({})
  // After an error, the reports stay unless they are of another version: they could be in other shares than the price.
  const failed = (problem: string) => setState(old => ({ ...old.key === key && old, problem, since: old.since ?? now() }))
  useLoop(key, async stop => {
    const signal = AbortSignal.any([stop, AbortSignal.timeout(historyTimeout)])
    const { data, stale, applied_index } = await client.history({ saved, subject, limit, adjusted: true }, { signal }).catch(error => {
      if (statusOf(error) !== 404 || error.field !== "subject") throw error
      return { data: [], stale: undefined, applied_index: watched.applied_index } // such as a new listing without statements
    })
    setState({ reports: data, key, since: stale?.since })
    const behind = applied_index < watched.applied_index // another node may not have the split yet
    await sleep(stale || behind ? retryAfter : historyInterval)
  }, failed)
  useStatus({ hasData: !!state.reports, since: state.since })
  return state
}
