// The unit and format of an expression. A computed value inherits them from its operands where that is certain.
import { functions } from "./functions.ts"
import { callOf, masked, unquoted } from "./syntax.ts"
import type { Style, Table } from "./types.ts"

// Names resolves the names in an expression.
export interface Names {
  catalog: Table[]
  table: Table
  columns: { as?: string; of: string }[]
}

// entryOf returns the indicator or formula that an expression names, with its table.
export function entryOf(expression: string, { catalog, table }: Names) {
  const find = (name: string, from?: Table) => {
    const entry = from?.indicators.find(i => i.id === name || i.code === name) ?? from?.formulas?.find(f => f.id === name)
    return entry && { entry, table: from! }
  }
  const dot = masked(expression).indexOf("."), other = catalog.find(c => dot > 0 && c.name === unquoted(expression.slice(0, dot)))
  return find(unquoted(expression), table) ?? find(unquoted(expression.slice(dot + 1).replace(/\s+within\s+\w+$/, "")), other)
}

const displays = new Map(functions.map(f => [f.name, f.display]))
const fraction = { format: "0.0%" }
const changes = ["change", "yoy", "qoq", "cagr"]
const neutral = /^(-?\d[\d.e+-]*%?|missing|\d+[mqyd]|\w+\s*=.*)$/s // literals, and the arguments that are no operands

// termsOf splits a sum at its top-level signs.
function termsOf(expression: string): string[] {
  let at = 0
  return masked(expression).split(/(?<=[^\s+*/^-]\s*)(?<!\b\d[\d.]*e)[+-]/i).map(term => expression.slice(at, (at += term.length + 1) - 1).trim())
}

// styleOf returns the style of an expression. seen has the definitions that are being resolved, which ends a cycle.
export function styleOf(expression: string, names: Names, seen = new Map<object, Style>()): Style {
  const of = expression.trim(), mask = masked(of)
  const defined = (key: object, text: string, scope: Names) => {
    if (!seen.has(key)) seen.set(key, {}).set(key, styleOf(text, scope, seen))
    return seen.get(key)!
  }
  const shared = (operands: string[]) => {
    const [first = {}, ...rest] = operands.filter(o => !neutral.test(o)).map(o => styleOf(o, names, seen))
    return rest.every(s => (s.unit || "") === (first.unit || "") && (s.format || "") === (first.format || "")) ? first : {}
  }
  const found = entryOf(of, names), column = names.columns.find(c => c.as === unquoted(of))
  if (found) {
    const { entry, table } = found, { unit, format } = entry
    const computed = "expression" in entry ? defined(entry, entry.expression, { ...names, table, columns: [] }) : {}
    return unit || format ? { ...computed, unit, format } : computed
  }
  if (column) return defined(column, column.of, names)
  if (/[<>=]/.test(mask)) return {}
  const terms = termsOf(of), call = callOf(of)
  if (terms.length === 2 && /-\s*1$/.test(mask) && masked(terms[0]).includes("/")) return { ...fraction, signed: true } // a return: now / then - 1
  if (terms.length > 1) return shared(terms)
  if (of.startsWith("-")) return styleOf(of.slice(1), names, seen)
  if (!call) return {}
  if (!call.name) return styleOf(call.args[0], names, seen) // brackets
  const signed = changes.includes(call.name) // stdev or abs of a change is none
  switch (displays.get(call.name)) {
    case "percent": return { ...fraction, signed }
    case "first": return { ...styleOf(call.args[0], names, seen), signed }
    case "rest": return shared(call.args.slice(1))
    case "all": return shared(call.args)
    default: return {}
  }
}
