// The little of the expression language that the page needs to take expressions apart. The server parses and checks them.

// masked returns a text of the same length in which the contents of quotes and brackets are underscores,
// so that a search finds only what is at the top level.
export function masked(text: string): string {
  let out = "", depth = 0, quote = ""
  for (const c of text.split("")) {
    const inside = depth > 0 || quote !== ""
    if (quote) quote = c === quote ? "" : quote
    else if (c === '"' || c === "`" || c === "'") quote = c
    else if (c === "(") depth++
    else if (c === ")") depth--
    out += inside && (depth > 0 || quote !== "") ? "_" : c
  }
  return out
}

// keyword matches one of some words where it is not part of a name.
export const keyword = (words: string) => `(?<![\\p{L}\\p{N}_.$])(?:${words})(?![\\p{L}\\p{N}_])`

// callOf returns the function and the arguments of an expression that is one call.
export function callOf(expression: string): { name: string; args: string[] } | null {
  const name = /^(\w*)\s*\(_*\)$/.exec(masked(expression))?.[1]
  if (name === undefined) return null
  const inner = expression.slice(expression.indexOf("(") + 1, -1)
  let at = 0
  return { name, args: masked(inner).split(",").map(part => inner.slice(at, (at += part.length + 1) - 1).trim()) }
}

// unquoted returns a name without its backquotes.
export const unquoted = (name: string) => /^`.*`$/s.test(name) ? name.slice(1, -1).replaceAll("``", "`") : name

const namePattern = "(?:`[^`]*`)+|[\\p{L}_][\\p{L}\\p{N}_]*"
const tokens = new RegExp(`"[^"]*"|'[^']*'|[$\\d][\\p{L}\\p{N}_]*|\\w+\\s*\\(|(?:(${namePattern})\\s*\\.\\s*)?(${namePattern})`, "gu")

// namesIn returns the names in expressions, each with its table if it has one. It skips texts, numbers, parameters and functions.
export const namesIn = (text: string) => [...text.matchAll(tokens)].filter(m => m[2]).map(([, table = "", name]) => ({ qualifier: unquoted(table), name: unquoted(name) }))
