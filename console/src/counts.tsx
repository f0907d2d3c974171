// How the condition of a screen divides its universe.
import { h } from "preact"
import { useEffect } from "preact/hooks"
import { isOutage } from "./api.js"
import { display } from "./fields.ts"
import { refreshDelay } from "./refresh.ts"
import type { Answer } from "./types.ts"
import { fill, t } from "./words.js"

// Counts shows the number of matches, and tells the subjects that fail the condition from those that lack data.
export function Counts({ of: { total = 0, universe = 0, unknown = 0, leftOut }, outdated }: { of: Answer; outdated: boolean }) {
  const failing = universe - total - unknown // negative while a live result is ahead of its count
  return <span role="status" class={outdated ? "count outdated" : "count"}><strong data-figure="total">{display(total)}</strong>{" "}
    {unknown > 0 && failing >= 0 ? fill(t("match, {0} do not, {1} lack data"), display(failing), display(unknown)) : fill(t("of {0} match"), display(universe))}
    <LeftOut count={leftOut} /></span>
}

// LeftOut ends a line of counts with the number of overdue and delisted subjects, if there are any.
export const LeftOut = ({ count = 0 }: { count?: number }) => count > 0
  ? <span data-figure="left-out">{fill(t("; {0} left out as overdue or delisted"), display(count))}</span> : null

// useRecount runs a watched query again after its counts have changed, because a watch has neither notices nor the number of unknown subjects.
// It also repeats a query that was rejected, once its watch shows that it is valid.
export function useRecount(answer: Answer | null, watched: Answer | undefined, run: () => void) {
  const outdated = !!answer && !isOutage(answer.error) && !!watched && (answer.total !== watched.total || answer.universe !== watched.universe)
  useEffect(() => {
    if (!outdated) return
    const timer = setTimeout(run, refreshDelay)
    return () => clearTimeout(timer)
  }, [outdated, answer])
}
