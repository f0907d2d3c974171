// Filters on texts ignore case, although the expression language compares bytes.
import type { Schemas } from "kamaitachi"
import { get } from "./api.js"
import { filterText, lowered, valueOf } from "./conditions.ts"
import type { Field, Scope } from "./fields.ts"
import { columnsOf, inQuotes, maxRows } from "./query.js"
import { callOf } from "./syntax.ts"

// listOf returns the name under which the server lists the values of a tag or of the topics, or "" for another field.
export function listOf({ of, type }: Field, { q }: Scope): string {
  const expression = columnsOf(q.columns).find(c => c.as === of)?.of ?? of, call = callOf(expression)
  return type !== "set" ? "" : expression === "topic" ? "topic" : call?.name === "tag" && /^["']/.test(call.args[0]) ? `tag.${call.args[0].slice(1, -1).replaceAll('""', '"')}` : ""
}

async function valuesOf(list: string, at: string): Promise<string[]> {
  const values: string[] = []
  for (let more = true; more;) {
    const query = new URLSearchParams({ of: list, limit: String(maxRows), ...at && { at }, ...values.length > 0 && { after: values.at(-1) } })
    const page: Schemas["ValuesResponse"] = await get(`api/v2/values?${query}`)
    values.push(...page.data.map(entry => entry.value))
    more = !!page.more
  }
  return values
}

// spellingsOf returns the ways in which some values spell a text, as the whole value or as a part of it.
function spellingsOf(text: string, values: string[], asPart: boolean): string[] {
  const wanted = lowered(text)
  return [...new Set(values.flatMap(value => {
    const lower = lowered(value), start = lower.indexOf(wanted)
    return (asPart ? start >= 0 : lower === wanted) ? [value.slice(start, start + wanted.length)] : []
  }))]
}

// caselessFilter returns the text of a filter. A single text is compared in lower case.
// The function lower does not take a set, so a tag is compared with each spelling that the data has.
export async function caselessFilter(field: Field, op: string, literals: string[], scope: Scope): Promise<string> {
  const list = listOf(field, scope), texts = literals.map(literal => String(valueOf(literal)))
  if (field.type === "text" && texts.length > 0) return filterText(`lower(${field.of})`, op, texts.map(text => inQuotes(lowered(text))))
  const spellings = list && texts.length > 0 ? spellingsOf(texts[0], await valuesOf(list, scope.q.at), op === "contains") : []
  if (spellings.length === 0) return filterText(field.of, op, literals)
  return spellings.map(text => filterText(field.of, op, [inQuotes(text)])).join(op === "!=" ? " and " : " or ")
}
