// Whether the page is live. It is only while every watch is current.
const status = document.querySelector<HTMLElement>("#status")!
const delays = new Map<string, number>() // by watch, in Unix seconds
const awaited = new Map<string, ReturnType<typeof setTimeout>>() // the watches that wait for a first page
const grace = 3_000 // milliseconds
let hasData = false

function show(state: string, text: string) {
  status.dataset.state = state
  if (status.textContent !== text) status.textContent = text // screen readers announce each change
}

function update() {
  if (!hasData) return show("delayed", "Not connected")
  if (delays.size === 0) return show("live", "Live")
  const since = new Date(1000 * Math.min(...delays.values())), today = since.toDateString() === new Date().toDateString()
  show("delayed", `Delayed since ${since.toLocaleString("en", { dateStyle: today ? undefined : "medium", timeStyle: "short", hourCycle: "h23" })}`)
}

/** Notes a page of a watch, and since when the watch is stale, if it is. */
export function received(watch: string, since?: number) {
  hasData = true
  clearTimeout(awaited.get(watch))
  awaited.delete(watch)
  if (since === undefined) delays.delete(watch)
  else delays.set(watch, since)
  update()
}

/** Notes that a watch starts over. The client reports no delay before a first page, although older rows may still be shown. */
export function interrupted(watch: string) {
  if (awaited.has(watch)) return // a user who keeps searching must not postpone the report
  const since = delays.get(watch) ?? Date.now() / 1000
  awaited.set(watch, setTimeout(() => {
    delays.set(watch, since)
    update()
  }, grace))
}
