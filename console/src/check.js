// What is wrong with a query while somebody writes it: the server is asked, and says in which column.
import { get, isOutage } from "./api.js"
import { useLoaded } from "./hooks.ts"
import { byExpressions, columnsOf, expressionsOf, keysOf, probeOf } from "./query.js"

// length counts characters as the server does, and as people see them.
const length = text => Array.from(text).length

// useCheck returns the fault of a query: {field, at, message}, at being the character of the field, or null.
// An outage is no fault of the query.
export function useCheck(q) {
  const { path, body } = probeOf(q)
  const check = signal => get(path, { body, signal }).then(() => null, error => {
    if (isOutage(error)) throw error
    return placeOf(q, error.message)
  })
  return useLoaded(check, [path + JSON.stringify(body)], 250).value ?? null
}

// placeOf finds the field that an error is about, and the character in it: "column "margin": column 12: found ...". field is "" where none is named.
function placeOf(q, message) {
  const [, part, name, key, column, text] = /^(?:(where|among|by)|column "(.*?)"|sort key (\d+)): column (\d+): (.*)$/s.exec(message) || []
  const [columns, sort] = q.kind === "groups" ? ["figures", "ranked"] : ["columns", "sort"]
  const at = (field, start) => ({ field, message: text, at: length(q[field].slice(0, start)) + Number(column) - 1 })
  if (part) return at(part, 0)
  if (key) return at(sort, keysOf(q[sort])[key - 1]?.start || 0)
  const found = name !== undefined && columnsOf(expressionsOf(q)[0]).find(c => (c.as || c.of) === name)
  if (found) return at(columns, found.start)
  if (message.startsWith("fresh: ")) return { field: "fresh", message, at: 0 }
  // Rankings name what they do not know in quotes.
  const unknown = /"([^"]+)"/.exec(message)?.[1]
  const field = unknown && ["ids", "field", "type", "table"].find(f => q[f].includes(unknown))
  if (field && !byExpressions(q)) return { field, message, at: length(q[field].slice(0, q[field].indexOf(unknown))) }
  return { field: byExpressions(q) ? "where" : "", message, at: 0 }
}

// inText moves a fault from its field to the text from which the field was read (text.js).
export function inText(fault, text, fields, places) {
  const at = places[fault.field]
  if (!at) return { ...fault, at: null }
  const before = Array.from(fields[fault.field]).slice(0, fault.at).join("").length
  return { ...fault, at: length(text.slice(0, at[Math.min(before, at.length - 1)])) }
}
