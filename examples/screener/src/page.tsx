// The frame of the page. The fragment of the URL chooses the view. Preact inserts all data as text, never as HTML.
import { render } from "preact"
import { Movers } from "./movers.js"
import { Screener } from "./screener.js"
import { Search } from "./search.js"
import { Status } from "./status.js"
import { Stock } from "./stock.js"
import { enter } from "./visits.js"
import { Watchlist } from "./watchlist.js"

const views = [
  { path: "#movers", title: "Movers", View: Movers },
  { path: "#screener", title: "Screener", View: Screener },
  { path: "#watchlist", title: "Watchlist", View: Watchlist },
]

function show(visit: string) {
  const [path, query] = location.hash.split("?"), subject = path === "#stock" && new URLSearchParams(query).get("subject")
  const current = views.find(view => view.path === path) ?? views[0]
  document.title = subject || current.title
  render(<>
    <header>
      <nav>{views.map(view => <a href={view.path} aria-current={!subject && view === current && "page"}>{view.title}</a>)}</nav>
      <Search key={visit} />
      <Status />
    </header>
    <main key={visit}>{subject ? <Stock subject={subject} /> : <current.View />}</main>
    <footer><small>A fictional market, served by Kamaitachi</small></footer>
  </>, document.body)
}

addEventListener("popstate", () => enter(show)) // A link to a fragment fires it too.
enter(show)
