// What the catalog says about a name or an expression: its title, unit and format.
import { get } from "./api.js"
import type { FieldType } from "./conditions.ts"
import { formatNumber } from "./numbers.ts"
import { columnsOf, expressionsOf, inQuotes, nameOf } from "./query.js"
import { entryOf, styleOf } from "./styles.ts"
import { callOf, unquoted } from "./syntax.ts"
import type { Known, Query, Style, Subject, Table, Value } from "./types.ts"
import { fill, languageNow, t } from "./words.js"
import { chineseTitles } from "./titles.ts"

// know fetches the tables, the topics, and the kinds of the tags of some subjects.
export async function know(signal?: AbortSignal): Promise<Known> {
  const [catalog, topics, subjects] = await Promise.all(["tables", "values?of=topic", "subjects?limit=100"].map(path => get(`api/v2/${path}`, { signal })))
  const tags = [...new Set<string>(subjects.data.flatMap((s: Subject) => Object.keys(s.tags ?? {})))].sort()
  return { catalog: catalog.data, topics: topics.data, tags, empty: subjects.data.length === 0 }
}

// tableOf returns a table by its name or number, or else the first.
export const tableOf = (ref: string, catalog: Table[]) => catalog.find(c => c.name === ref || String(c.number) === ref) ?? catalog[0]

export const indicatorsOf = (table: Table) => table.indicators.filter(i => !i.retired)

// titleOf returns the title of an indicator or a formula, or else its ID.
export function titleOf({ id, title }: { id: string; title?: string }): string {
  if (!title) return id
  return languageNow() === "zh" && chineseTitles.get(title) || title.replace(/^[a-z](?=[a-z])/, first => first.toUpperCase())
}

// Field is something that a screen can show or filter by.
export interface Field extends Style {
  of: string // its expression
  title: string
  type: FieldType
  group?: string
}

const attributes = (): Field[] => ([
  ["name", t("Name"), "text"], ["subject", t("Subject"), "text"], ["category", t("Category"), "text"], ["report_date", t("Period end"), "date"],
  ["declare_date", t("Declared"), "date"], ["report_type", t("Report type"), "text"], ["listing_date", t("Listed"), "date"], ["topic", t("Topic"), "set"],
] as const).map(([of, title, type]) => ({ of, title, type }))

// Scope resolves the names of one query.
export interface Scope {
  q: Query
  catalog: Table[]
}

// fieldsOf lists the fields that a query can use.
export function fieldsOf(scope: Scope, tags: string[]): Field[] {
  const table = tableOf(scope.q.table, scope.catalog)
  const fieldOfEntry = ({ id }: { id: string }) => describe(nameOf(id), scope)
  const grouped = (group: string, fields: Field[]) => fields.map(f => ({ ...f, group }))
  return [
    ...grouped(t("Columns of this screen"), columnsOf(scope.q.columns).filter(c => c.as).map(c => describe(c.as!, scope))),
    ...grouped(t("Formulas"), (table.formulas ?? []).map(fieldOfEntry)),
    ...grouped(t("Indicators"), indicatorsOf(table).map(fieldOfEntry)),
    ...grouped(t("Attributes"), [...tags.map(kind => describe(`tag(${inQuotes(kind)})`, scope)), ...attributes()]),
  ]
}

// describe returns the field of an expression or of a column's name.
export function describe(expression: string, { q, catalog }: Scope): Field {
  const names = { catalog, table: tableOf(q.table, catalog), columns: columnsOf(expressionsOf(q)[0]) }
  const of = expression.trim(), name = unquoted(of), column = names.columns.find(c => c.as === name), inner = column?.of ?? of
  const call = callOf(inner), entry = entryOf(inner, names)?.entry, attribute = entry ? undefined : attributes().find(a => a.of === inner)
  const tag = call?.name === "tag" ? call.args[0].slice(1, -1).replaceAll('""', '"') : undefined
  const summed = call?.name === "ttm" && entryOf(call.args[0], names)?.entry
  const title = entry ? titleOf(entry) : summed ? fill(t("{0}, twelve months"), titleOf(summed)) : attribute?.title ?? tag ?? unquoted(inner)
  const generated = !column || name === "sorted_by" || summed && name.includes(summed.id) // otherwise the user chose the name
  return { of, title: generated ? title : name, type: attribute?.type ?? (tag ? "set" : "number"), ...styleOf(of, names) }
}

export const isPercent = (style: Style) => !!style.format?.endsWith("%")

// display returns a value as people read it.
export function display(v: Value, style: Style = {}): string {
  if (typeof v === "number") return formatNumber(v, style, languageNow())
  return Array.isArray(v) ? v.join(", ") : String(v ?? "")
}

// brief is display without trailing zeros, for the round values of axes and filters.
export const brief = (v: number, style: Style = {}) => display(v, style).replace(/(\.\d*?)0+(?=\D*$)/, "$1").replace(/\.(?=\D*$)/, "")
