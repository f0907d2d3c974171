// The page. It inserts all data as text, never as HTML.
import { KamaitachiError, type Row } from "kamaitachi"
import { client, follow } from "./cluster.js"
import { results, watchlist } from "./screens.js"

interface Rows { data: Row[]; total: number; next?: string }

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

const unavailable = "Market data is unavailable.", expired = "These results have expired. Resume to see the current ones."

const watched = new Set<string>(JSON.parse(localStorage.getItem("watchlist") ?? "[]"))
let screen = results(new FormData(form))
let paused: Rows | undefined // the pages so far, once the user has asked for more than the live one

function element<K extends keyof HTMLElementTagNameMap>(tag: K, ...children: (Node | string)[]) {
  const created = document.createElement(tag)
  created.append(...children)
  return created
}

/** Updates a row in place: replacing its button on each tick would lose clicks and the focus. */
function drawRow(tr: HTMLTableRowElement, { subject: { subject, name }, data }: Row) {
  const star = tr.querySelector("button") ?? tr.insertCell().appendChild(element("button", "★"))
  star.ariaLabel = `Watch ${subject}`
  star.value = subject
  star.ariaPressed = String(watched.has(subject))
  star.onclick = () => toggle(subject)
  const numbers = columns.map(({ id, format }) => data[id] === null ? "–" : format.format(Number(data[id])))
  const texts = [subject, name, data.sector ?? "", ...numbers, data.report_date ?? "–"]
  for (const [i, text] of texts.entries()) (tr.cells[i + 1] ?? tr.insertCell()).textContent = String(text)
  tr.dataset.direction = String(Math.sign(Number(data.change)))
}

function draw(id: "results" | "watchlist", page?: Rows) {
  const rows = page?.data ?? [], table = $<HTMLTableSectionElement>(`#${id} tbody`)
  rows.forEach((row, i) => drawRow(table.rows[i] ?? table.insertRow(), row))
  while (table.rows.length > rows.length) table.deleteRow(-1)
  $(`#${id} .count`).textContent = page ? `${rows.length} of ${page.total}` : ""
  $(`#${id} .problem`).textContent = page ? "" : unavailable
  if (id !== "results") return
  more.hidden = !page || rows.length === page.total
  $("#paused").hidden = !paused
}

function followWatchlist() {
  void follow("watchlist", watchlist(watched), page => draw("watchlist", page))
}

function toggle(subject: string) {
  if (!watched.delete(subject)) watched.add(subject)
  localStorage.setItem("watchlist", JSON.stringify([...watched]))
  for (const star of document.querySelectorAll<HTMLButtonElement>("td button")) star.ariaPressed = String(watched.has(star.value))
  followWatchlist()
}

function search(event?: Event) {
  event?.preventDefault()
  screen = results(new FormData(form))
  paused = undefined
  void follow("results", screen, page => {
    if (!paused) draw("results", page)
  })
}

/** Appends a page. The first time it also reads the first page again, so that all rows are of one moment. */
async function showMore() {
  const asked = screen
  try {
    for (let pages = paused ? 1 : 2; pages > 0; pages--) {
      const page = await client.screen({ ...asked, cursor: paused?.next ?? true })
      if (asked !== screen) return // the user has searched again meanwhile
      paused = { ...page, data: [...paused?.data ?? [], ...page.data] }
      draw("results", paused)
      if (!page.next) return
    }
  } catch (error) {
    console.error(error)
    if (asked === screen) $("#results .problem").textContent = error instanceof KamaitachiError && error.status === 410 ? expired : unavailable
  }
}

/** Suggests listings for the text that the user has typed so far. The field works without suggestions. */
async function suggest(field: HTMLInputElement) {
  const q = field.value.trim(), found = q ? (await client.get("/api/v2/subjects", { q, limit: 8 })).data : []
  if (q === field.value.trim()) $("#listings").replaceChildren(...found.map(({ subject, name }) => new Option(name, subject)))
}

for (const head of document.querySelectorAll("thead")) {
  head.append(element("tr", ...["Watch", "Ticker", "Company", "Sector", ...columns.map(c => c.title), "Price date"].map(title => element("th", title))))
}
form.onsubmit = $("#paused button").onclick = search
more.onclick = async () => {
  more.disabled = true
  await showMore()
  more.disabled = false
}
$("[name=name]").oninput = event => suggest(event.target as HTMLInputElement).catch(console.warn)
search()
followWatchlist()
