// When a live page reloads what its watch does not deliver, such as sparklines and histograms.
import { useEffect, useMemo, useRef, useState } from "preact/hooks"
import type { Live } from "./live.ts"
import type { Answer } from "./types.ts"

// refreshDelay is the number of milliseconds from a change to its refresh, so that a burst of writes needs only one refresh.
export const refreshDelay = 2000

// refreshInterval is the least number of milliseconds between two refreshes. It bounds what a busy page costs the server.
const refreshInterval = 15000

// contentOf returns a text that differs between two results only if their counts or values differ.
// A read and a watch of the same data have the same text.
function contentOf({ total, universe, rows }: Answer): string {
  return JSON.stringify([total, universe, rows.map(row => [row.subject, row.data])])
}

const isConnected = ({ state, stale }: Live) => state === "live" || state === "delayed" && stale?.code !== "disconnected"

// useRefresh calls refresh after the results that a page shows have changed: soon after the first change, at a bounded
// rate while changes continue, and once after the last change. A refresh that is due waits while the watch is not connected.
export function useRefresh(shown: Answer[], live: Live, refresh: () => void) {
  const content = useMemo(() => shown.map(contentOf).join(), shown.map(answer => answer.rows))
  const previous = useRef(content)
  const [outdated, setOutdated] = useState(false)
  const [refreshedAt, setRefreshedAt] = useState(-Infinity)
  const due = outdated && isConnected(live)
  useEffect(() => {
    if (previous.current && previous.current !== content) setOutdated(true)
    previous.current = content
  }, [content])
  useEffect(() => {
    if (!due) return
    const wait = Math.max(refreshDelay, refreshedAt + refreshInterval - performance.now())
    const timer = setTimeout(() => {
      setOutdated(false)
      setRefreshedAt(performance.now())
      refresh()
    }, wait)
    return () => clearTimeout(timer)
  }, [due, refreshedAt])
}
