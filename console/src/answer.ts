// Running a query, and keeping its result.
import { useEffect, useRef, useState } from "preact/hooks"
import { get } from "./api.js"
import { useRetry } from "./hooks.ts"
import { requestOf, rowsOf, toHash } from "./query.js"
import type { Answer, Query } from "./types.ts"

// timeless identifies a query apart from its dates.
export const timeless = (q: Query) => toHash({ ...q, at: "", known: "" })

// baseline returns the result with which a new one is compared: the previous one, if only the dates differ.
function baseline(last: Answer | null, q: Query): Answer["before"] {
  if (!last || last.error || timeless(last.q) !== timeless(q)) return null
  return toHash(last.q) === toHash(q) ? last.before : { q: last.q, rows: last.rows }
}

// useAnswer returns the latest result, and the function that runs a complete query in place of the one in progress.
// A query that fails in an outage is repeated until the outage is over.
export function useAnswer() {
  const [answer, setAnswer] = useState<Answer | null>(null)
  const running = useRef<AbortController | null>(null), asked = useRef<Query | null>(null)
  useEffect(() => () => running.current?.abort(), [])
  const run = async (q: Query) => {
    asked.current = q
    running.current?.abort()
    const { signal } = running.current = new AbortController()
    try {
      const { path, body } = requestOf(q)
      const series = q.kind === "period" || q.kind === "recent" // these have no notices
      const found = await get(path, { body: series ? body : { ...body, notices: true }, signal })
      setAnswer(last => ({ q, rows: rowsOf(q, found), total: found.total, universe: found.universe, unknown: found.unknown, leftOut: found.left_out,
        notices: found.notices, before: baseline(last, q) }))
    } catch (error) {
      if (!signal.aborted) setAnswer({ q, rows: [], error: error as Error })
    }
  }
  useRetry(answer?.error, () => run(asked.current!))
  return { answer, run }
}
