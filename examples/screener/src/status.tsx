// Whether the view is live. It is only while every source of its data is current.
import { useLayoutEffect } from "preact/hooks"
import { store } from "./store.js"

interface Source {
  hasData: boolean
  /** From when changes may be missing, in Unix seconds. */
  since?: number
  paused?: boolean
}

const sources = store<Source[]>([])

/** Counts a source for as long as the calling component is shown. */
export function useStatus(source: Source) {
  useLayoutEffect(() => {
    sources.set([...sources.get(), source])
    return () => sources.set(sources.get().filter(other => other !== source))
  }, [source.hasData, source.since, source.paused])
}

function describe(all: Source[]): [state: string, text: string] {
  const delays = all.flatMap(source => source.since ?? [])
  if (!all.some(source => source.hasData)) return delays.length ? ["delayed", "Not connected"] : ["idle", "Connecting…"]
  if (!delays.length) return all.some(source => source.paused) ? ["idle", "Paused"] : ["live", "Live"]
  const since = new Date(1000 * Math.min(...delays)), today = since.toDateString() === new Date().toDateString()
  return ["delayed", `Delayed since ${since.toLocaleString("en", { dateStyle: today ? undefined : "medium", timeStyle: "short", hourCycle: "h23" })}`]
}

export function Status() {
  const [state, text] = describe(sources.use())
  return <span id="status" role="status" class={state}>{text}</span>
}

export const Problem = ({ text }: { text?: string }) => text ? <p class="problem" role="alert">{text}</p> : null
