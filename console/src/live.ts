// A screen that follows writes.
import { useEffect, useState } from "preact/hooks"
import { client } from "./api.js"
import { rowsOf, screenOf, toHash } from "./query.js"
import type { Answer, Entry, Query, Row } from "./types.ts"

// follow calls show with each page of a watch, until it is aborted or fails for good.
async function follow(q: Query, signal: AbortSignal, show: (answer: Answer) => void, onRetry: () => void) {
  const updated = new WeakMap<Entry, number>()
  for await (const page of client().watch(screenOf(q), { signal, onRetry, retryFor: Infinity })) {
    for (const c of page.changes ?? []) if (c.row ?? c.data) updated.set(page.data[c.to!], page.applied_index)
    show({ q, total: page.total, universe: page.universe, rows: rowsOf(q, page).map((row: Row, i: number) => ({ ...row, updated: updated.get(page.data[i]) })) })
  }
}

function useVisible() {
  const [visible, setVisible] = useState(!document.hidden)
  useEffect(() => {
    const changed = () => setVisible(!document.hidden)
    document.addEventListener("visibilitychange", changed)
    return () => document.removeEventListener("visibilitychange", changed)
  }, [])
  return visible
}

export interface Live {
  state: "off" | "connecting" | "live" | "failed"
  answer?: Answer
  error?: Error
}

// useLive watches a complete screen, or nothing if q is null. A hidden tab disconnects, because a
// browser has only six connections to a server.
export function useLive(q: Query | null): Live {
  const [live, setLive] = useState<Live>({ state: "off" })
  const visible = useVisible()
  useEffect(() => {
    setLive({ state: q ? "connecting" : "off" })
    if (!q || !visible) return
    const stop = new AbortController()
    follow(q, stop.signal, answer => setLive({ state: "live", answer }), () => setLive(last => ({ ...last, state: "connecting" })))
      .catch(error => stop.signal.aborted || setLive(last => ({ ...last, state: "failed", error })))
    return () => stop.abort()
  }, [q && toHash(q), visible])
  return live
}
