// Whether the page is live. It is only while every watch is current, and the service is heard.
const status = document.querySelector<HTMLElement>("#status")!
const delays = new Map<string, number>() // by watch, in Unix seconds
let heard: number | undefined

function show(state: string, text: string) {
  status.dataset.state = state
  if (status.textContent !== text) status.textContent = text // screen readers announce each change
}

function showDelay() {
  const since = new Date(1000 * Math.min(...delays.values())), today = since.toDateString() === new Date().toDateString()
  show("delayed", `Delayed since ${since.toLocaleString("en", { dateStyle: today ? undefined : "medium", timeStyle: "short", hourCycle: "h23" })}`)
}

/** Notes any event of the service. */
export function alive() {
  heard = Date.now() / 1000
}

/** Notes an event of a watch, and since when the watch is stale, if it is. */
export function received(watch: string, since?: number) {
  if (since === undefined) delays.delete(watch)
  else delays.set(watch, since)
  if (delays.size > 0) showDelay()
  else show("live", "Live")
}

/** Notes that watches get no events. Each is delayed until its next event. */
export function lost(watches: readonly string[]) {
  if (heard === undefined) return
  for (const watch of watches) delays.set(watch, delays.get(watch) ?? heard)
  showDelay()
}
