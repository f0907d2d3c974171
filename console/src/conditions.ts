// A condition as a list of filters. The text is the only state: filters are read from it, and an edit replaces one part of it.
import { inQuotes } from "./query.js"
import { callOf, keyword, masked } from "./syntax.ts"

// Filter is one operand of a chain of "and". One that compares an expression with literals has op; any other has only its text.
export interface Filter {
  text: string
  of?: string
  op?: string
  values: string[] // literals
}

const disjunction = new RegExp(`${keyword("or")}|\\|\\|`, "iu")
const conjunction = new RegExp(`${keyword("and|between")}|&&`, "giu")
const comparison = new RegExp(`>=|<=|!=|<>|==|[<>=]|${keyword("between|has|contains|starts_with|is\\s+not\\s+missing|is\\s+missing")}`, "u")
const negation = new RegExp(`${keyword("not")}|!`, "iu")
const numberLiteral = /^-?\d+(\.\d+)?(e[+-]?\d+)?%?$/i
const textLiteral = /^"((?:[^"]|"")*)"$/s
const dateLiteral = /^date\("(\d{4}-\d\d-\d\d)"\)$/

// operands splits a condition at each top-level "and" that does not belong to a "between".
function operands(condition: string): string[] {
  const mask = masked(condition), parts = []
  if (disjunction.test(mask)) return [condition.trim()]
  let start = 0, between = false
  for (const found of mask.matchAll(conjunction)) {
    const word = found[0].toLowerCase()
    if (word !== "between" && !between) {
      parts.push(condition.slice(start, found.index))
      start = found.index + found[0].length
    }
    between = word === "between"
  }
  return [...parts, condition.slice(start)].map(part => part.trim()).filter(Boolean)
}

// lowered converts a text as the function lower does: letter by letter, and without changing its length.
export const lowered = (text: string) => Array.from(text, letter => [...letter.toLowerCase()][0]).join("")

// spelledFilter reads a disjunction that compares a tag with several spellings of one text as a single filter.
function spelledFilter(text: string, inner: string): Filter {
  let at = 0
  const parts = masked(inner).split(" or ").map(part => inner.slice(at, (at += part.length + 4) - 4))
  const same = parts.length > 1 && parts.every(part => lowered(part) === lowered(parts[0]))
  const first = same ? filterOf(parts[0]) : null
  return first?.of && parts.every(part => part.startsWith(first.of!)) ? { ...first, text } : { text, values: [] }
}

// comparedOf returns the field that a comparison tests. Against texts in lower case, lower(name) tests the name in any case.
function comparedOf(expression: string, values: string[]): string {
  const call = callOf(expression)
  return call?.name === "lower" && values.every(v => v === lowered(v)) ? call.args[0] : expression
}

function filterOf(text: string): Filter {
  const mask = masked(text), found = comparison.exec(mask), plain = { text, values: [] }
  if (/^\(_*\)$/.test(mask)) return spelledFilter(text, text.slice(1, -1))
  if (disjunction.test(mask)) return spelledFilter(text, text)
  if (!found || negation.test(mask.slice(0, found.index))) return plain
  const of = text.slice(0, found.index).trim(), rest = text.slice(found.index + found[0].length).trim()
  const op = found[0].replace(/\s+/g, " ").replace("==", "=").replace("<>", "!=")
  const values = op === "between" ? rest.split(/\s+and\s+/) : rest ? [rest] : []
  const literal = (v: string) => numberLiteral.test(v) || textLiteral.test(v) || dateLiteral.test(v)
  return of && values.length === arity(op) && values.every(literal) ? { text, of: comparedOf(of, values), op, values } : plain
}

// arity returns the number of values that an operator takes.
export const arity = (op: string) => op === "between" ? 2 : op.startsWith("is ") ? 0 : 1

export const filtersOf = (condition: string) => operands(condition).map(filterOf)

// conditionOf joins the texts of filters.
export function conditionOf(texts: string[]): string {
  const given = texts.filter(Boolean)
  return given.map(text => given.length > 1 && disjunction.test(masked(text)) ? `(${text})` : text).join(" and ")
}

export const filterText = (of: string, op: string, values: string[]) => `${of} ${op} ${values.join(" and ")}`.trim()

// valueOf returns what a literal means: a number, or the text of a text or a date.
export function valueOf(literal: string): number | string {
  if (numberLiteral.test(literal)) return literal.endsWith("%") ? Number(literal.slice(0, -1)) / 100 : Number(literal)
  return dateLiteral.exec(literal)?.[1] ?? textLiteral.exec(literal)?.[1].replaceAll('""', '"') ?? literal
}

export type FieldType = "number" | "text" | "set" | "date"

const exponents: Record<string, number> = { k: 3, m: 6, b: 9, t: 12, 万: 4, 亿: 8, 万亿: 12 }

// withoutSeparators returns a typed number with a decimal point, and without its separators of thousands. An ambiguous comma stays,
// and makes the number invalid. The console itself writes 1,250 for 1250, but a browser whose locale has a decimal comma means 1.25.
function withoutSeparators(typed: string): string {
  const [, sign, number, rest] = /^([+-]?)\s*([\d,.\s]*?)\s*([^\d,.\s].*)?$/s.exec(typed.trim())!
  const isDecimal = /^0?,\d+$|^\d+,\d{1,2}$/.test(number)
  const isAmbiguous = /^\d+,\d{3}$/.test(number) && (1.5).toLocaleString().includes(",")
  const isGrouped = /^[1-9]\d{0,2}([,\s]\d{3})+(\.\d+)?$/.test(number) && !isAmbiguous
  return sign + (isDecimal ? number.replace(",", ".") : isGrouped ? number.replace(/[,\s]/g, "") : number) + (rest ?? "")
}

// literalOf returns the literal for what was typed, or null if it is not valid. Numbers may have a
// suffix, as in 5B, 270亿 or 10%; one without is a percentage if percent is set.
export function literalOf(typed: string, type: FieldType, percent: boolean): string | null {
  if (type === "date") return /^\d{4}-\d\d-\d\d$/.test(typed) ? `date("${typed}")` : null
  if (type !== "number") return typed ? inQuotes(typed) : null
  const [, sign, digits, power, suffix] = /^([+-]?)(\d+(?:\.\d+)?|\.\d+)(?:e([+-]?\d+))?(%|[kmbt]|万亿|万|亿)?$/.exec(withoutSeparators(typed).toLowerCase()) ?? []
  if (!digits) return null
  const exponent = Number(power ?? 0) + (exponents[suffix] ?? 0)
  return `${sign === "-" ? "-" : ""}${digits.replace(/^\./, "0.")}${exponent ? `e${exponent}` : ""}${suffix === "%" || percent && !suffix ? "%" : ""}`
}

// typedOf returns the short text for a number that literalOf reads back without loss.
export function typedOf(v: number, percent: boolean, language: string): string {
  const [suffix, exponent] = percent ? ["", -2] : (language === "zh" ? ["万亿", "亿", "万"] : ["T", "B", "M"])
    .map(s => [s, exponents[s.toLowerCase()]] as const).find(([, e]) => Math.abs(v) >= 10 ** e) ?? ["", 0]
  return `${Number((v / 10 ** exponent).toPrecision(15))}${suffix}`
}
