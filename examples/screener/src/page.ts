// The page. It inserts all data as text, never as HTML.
import type { Row } from "kamaitachi"
import type { Problem, Rows } from "./server.js"
import { alive, lost, received } from "./status.js"

const $ = <E extends HTMLElement>(selector: string) => document.querySelector<E>(selector)!
const form = $<HTMLFormElement>("form"), more = $<HTMLButtonElement>("#more")

const digits = (n: number, options?: Intl.NumberFormatOptions) =>
  new Intl.NumberFormat("en", { minimumFractionDigits: n, maximumFractionDigits: n, ...options })
const columns = [
  { id: "close", title: "Price", format: digits(2) },
  { id: "change", title: "Change", format: digits(2, { style: "percent", signDisplay: "exceptZero" }) },
  { id: "pe", title: "P/E", format: digits(1) },
  { id: "market_cap", title: "Market cap", format: digits(1, { notation: "compact" }) },
  { id: "growth", title: "Growth", format: digits(1, { style: "percent" }) },
]

const watches = ["results", "watchlist"] as const
const maxSilence = 10_000 // milliseconds: two heartbeats of the service

const watched = new Set<string>(JSON.parse(localStorage.getItem("watchlist") ?? "[]"))
let filters = new URLSearchParams()
let paused: Rows | undefined // the pages so far, once the user has asked for more than the live one
let stream: EventSource | undefined
let silence: ReturnType<typeof setTimeout> | undefined

function element<K extends keyof HTMLElementTagNameMap>(tag: K, ...children: (Node | string)[]) {
  const created = document.createElement(tag)
  created.append(...children)
  return created
}

/** Updates a row in place: replacing its button on each tick would lose clicks and the focus. */
function drawRow(tr: HTMLTableRowElement, { subject: { subject, name }, data }: Row) {
  const star = tr.querySelector("button") ?? tr.insertCell().appendChild(element("button", "★"))
  star.ariaLabel = `Watch ${subject}`
  star.ariaPressed = String(watched.has(subject))
  star.onclick = () => toggle(subject)
  const numbers = columns.map(({ id, format }) => data[id] === null ? "–" : format.format(Number(data[id])))
  for (const [i, text] of [subject, name, data.sector ?? "", ...numbers].entries()) (tr.cells[i + 1] ?? tr.insertCell()).textContent = String(text)
  tr.dataset.direction = String(Math.sign(Number(data.change)))
}

function draw(id: "results" | "watchlist", body: Rows | Problem) {
  const failed = "message" in body, rows = failed ? [] : body.data, table = $<HTMLTableSectionElement>(`#${id} tbody`)
  rows.forEach((row, i) => drawRow(table.rows[i] ?? table.insertRow(), row))
  while (table.rows.length > rows.length) table.deleteRow(-1)
  $(`#${id} .count`).textContent = failed ? "" : `${rows.length} of ${body.total}`
  $(`#${id} .problem`).textContent = failed ? describe(body) : ""
  if (id !== "results") return
  more.hidden = failed || rows.length === body.total
  $("#paused").hidden = !paused
}

function describe({ status, message, column }: Problem): string {
  if (status === 410) return "These results have expired. Resume to see the current ones."
  return column ? `${filters.get("where")}\n${"^".padStart(column)}\n${message}` : message
}

function toggle(subject: string) {
  if (!watched.delete(subject)) watched.add(subject)
  localStorage.setItem("watchlist", JSON.stringify([...watched]))
  if (paused) draw("results", paused)
  follow()
}

/** Replaces the stream unless it has an event soon. The browser notices no silence, and gives up after the error page of a proxy. */
function expectEvent() {
  clearTimeout(silence)
  silence = setTimeout(() => {
    silence = undefined
    lost(watches)
    follow()
  }, maxSilence)
}

function follow() {
  stream?.close()
  stream = new EventSource(`api/live?${new URLSearchParams([...filters, ...[...watched].map(subject => ["watch", subject])])}`)
  const awaited = new Set(watches) // have no page on this stream yet
  if (!silence) expectEvent() // a user who keeps searching must not postpone it
  for (const id of watches) {
    stream.addEventListener(id, event => {
      const body: Rows | Problem = JSON.parse(event.data)
      if (id === "watchlist" || !paused) draw(id, body)
      if ("status" in body && body.status === 503) return lost(watches)
      awaited.delete(id)
      alive()
      received(id, "data" in body ? body.delayedSince : undefined)
      expectEvent()
    })
  }
  stream.addEventListener("heartbeat", () => {
    if (awaited.size > 0) lost([...awaited])
    else alive()
    expectEvent()
  })
  stream.addEventListener("error", () => lost(watches))
}

function search(event?: Event) {
  event?.preventDefault()
  filters = new URLSearchParams([...new FormData(form)] as string[][])
  paused = undefined
  follow()
}

/** Appends a page. The first time it also reads the first page again, so that all rows are of one moment. */
async function showMore() {
  const asked = filters
  for (let pages = paused ? 1 : 2; pages > 0; pages--) {
    const body: Rows | Problem = await fetch(`api/page?${asked}&cursor=${encodeURIComponent(paused?.next ?? "")}`)
      .then(response => response.json()).catch(() => ({ status: 0, message: "The service is unreachable." }))
    if (asked !== filters) return // the user has searched again meanwhile
    if ("message" in body) return void ($("#results .problem").textContent = describe(body))
    paused = { ...body, data: [...paused?.data ?? [], ...body.data] }
    draw("results", paused)
    if (!body.next) return
  }
}

for (const head of document.querySelectorAll("thead")) {
  head.append(element("tr", ...["Watch", "Ticker", "Company", "Sector", ...columns.map(c => c.title)].map(title => element("th", title))))
}
form.onsubmit = $("#paused button").onclick = search
more.onclick = async () => {
  more.disabled = true
  await showMore()
  more.disabled = false
}
search()

const sectors = await fetch("api/sectors") // only suggestions: the field works without them
if (sectors.ok) $("#sectors").append(...(await sectors.json() as string[]).map(sector => new Option(sector)))
