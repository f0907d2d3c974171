// Turns what a user has typed into screens. No input is ever joined into an expression.
import { expr, KamaitachiError, type Screen } from "kamaitachi"

const pageSize = 10, maxWatched = 100
const orders = new Map<string, "asc" | "desc">([["pe", "asc"], ["market_cap", "desc"], ["change", "desc"], ["growth", "desc"]])
const quotes: Screen = { table: "prices", columns: [{ as: "sector", of: 'tag("sector")' }, "close", "change", "pe", "market_cap", "growth"] }

const invalid = (detail: string) => new KamaitachiError({ status: 400, detail })

export function results(form: URLSearchParams): Screen {
  const [name, sector, maxPE, sort] = ["name", "sector", "max_pe", "sort"].map(key => form.get(key)?.trim() ?? "")
  const order = orders.get(sort)
  if (!order) throw invalid(`sort must be one of ${[...orders.keys()].join(", ")}`)
  if (!Number.isFinite(Number(maxPE))) throw invalid("max_pe must be a number")

  // expr sends each value as a parameter.
  let among = expr`close > 0`
  if (name) among = expr`${among} and (lower(name) contains lower(${name}) or lower(subject) = lower(${name}))`
  if (sector) among = expr`${among} and tag("sector") = ${sector}`
  if (maxPE) among = expr`${among} and pe <= ${Number(maxPE)}`

  // The user's own condition has a field to itself. So it cannot undo the filters above, and the column of an error is one of its text.
  return { ...quotes, among, where: form.get("where")?.trimEnd() || undefined, sort: [{ of: sort, order }], limit: pageSize }
}

/** All users send the same query with their own list, so a node evaluates it once for all of them. */
export function watchlist(form: URLSearchParams): Screen {
  return { ...quotes, universe: { subjects: form.getAll("watch") }, sort: [{ of: "change", order: "desc" }], limit: maxWatched }
}
