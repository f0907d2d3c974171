// The requests of the page. A token can only choose the parameters, order, page and subjects of a saved screen.
import type { Screen } from "kamaitachi"

const pageSize = 10, maxWatched = 100

export function results(form: FormData): Screen {
  const [name, sector, maxPE, sort] = ["name", "sector", "max_pe", "sort"].map(key => String(form.get(key)).trim())
  return {
    saved: "screener",
    params: { name, sector, max_pe: maxPE ? Number(maxPE) : null }, // "" and null turn a filter off
    sort: [{ of: sort, order: sort === "pe" ? "asc" : "desc" }],
    limit: pageSize,
  }
}

/** All users send the same query with their own list, so a node evaluates it once for all of them. */
export function watchlist(subjects: Iterable<string>): Screen {
  return { saved: "watchlist", universe: { subjects: [...subjects] }, limit: maxWatched }
}
