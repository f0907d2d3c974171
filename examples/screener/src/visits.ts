// What Back and Forward restore. Each entry of the browser's history is a visit, with its own position and state.
import { useLayoutEffect, useState } from "preact/hooks"

interface Visit { id: string; top: number; height: number; state: Map<string, unknown> }

const maxVisits = 50 // A browser's history is no longer than this.
const visits: Visit[] = []
let current: Visit

history.scrollRestoration = "manual"

/** Shows the view of the current entry of the history, at the position where the customer left it. */
export function enter(show: (id: string) => void) {
  if (current) Object.assign(current, { top: scrollY, height: document.body.offsetHeight })
  current = visits.find(visit => visit.id === history.state) ?? begin()
  show(current.id)
  // The rows arrive later. Without its former height, the page would be too short for the position.
  document.body.style.minHeight = current.top > 0 ? `${current.height}px` : ""
  scrollTo(0, current.top)
}

function begin(): Visit {
  const visit = { id: crypto.randomUUID(), top: 0, height: 0, state: new Map() }
  history.replaceState(visit.id, "")
  visits.push(visit)
  if (visits.length > maxVisits) visits.shift()
  return visit
}

/** Works like useState, but a return to the visit finds the last value. */
export function useRemembered<T>(name: string, initial: T) {
  const [{ state }] = useState(current)
  const [value, setValue] = useState(state.get(name) as T | undefined ?? initial)
  useLayoutEffect(() => void state.set(name, value), [value])
  return [value, setValue] as const
}
