// What the catalog says about a name or an expression: its title, unit and format.
import { get } from "./api.js"
import type { FieldType } from "./conditions.ts"
import { formatCompact } from "./numbers.ts"
import { columnsOf, expressionsOf, inQuotes, nameOf } from "./query.js"
import { entryOf, styleOf } from "./styles.ts"
import { callOf, unquoted } from "./syntax.ts"
import type { Known, Query, Style, Subject, Table, User, Value } from "./types.ts"
import { fill, languageNow, t } from "./words.js"
import { chineseTitles } from "./titles.ts"

// catalogOf fetches the tables, and marks those that the user may not read.
export async function catalogOf({ tables }: User, signal?: AbortSignal): Promise<Table[]> {
  const all: Table[] = (await get("api/v2/tables", { signal })).data
  return all.map(table => ({ ...table, forbidden: tables.length > 0 && !tables.some(ref => isCalled(table, ref)) }))
}

export const readable = (catalog: Table[]) => catalog.filter(table => !table.forbidden)

export const isCalled = (table: Table, ref: string) => table.name === ref || String(table.number) === ref

// markUnused finds the tables without reports, as the built-in one often is. A table that fails
// to answer counts as used, and a query that reads it shows the error.
export const markUnused = (catalog: Table[], signal?: AbortSignal) => Promise.all(catalog.map(table => table.forbidden || catalog.length === 1 ? table
  : get("api/v2/screen", { body: { table: table.name, fresh: "none", limit: 1 }, signal }).then(({ total }) => ({ ...table, unused: total === 0, subjects: total }), () => table)))

const builtIn = ["finance", "table2", "table3"] // the tables 1 to 3 of a new node

// offered returns the tables to choose from. It leaves out the built-in tables that have nothing for this user,
// except the table that is open, and unless no other would remain.
export function offered(catalog: Table[], open?: Table): Table[] {
  const shown = catalog.filter(table => table === open || builtIn[table.number - 1] !== table.name || !table.unused && !table.forbidden)
  return shown.length > 0 ? shown : catalog
}

// know fetches the tables, the topics, and the kinds of the tags of some subjects.
export async function know(user: User, signal?: AbortSignal): Promise<Known> {
  const [catalog, topics, subjects] = await Promise.all([
    catalogOf(user, signal).then(all => markUnused(all, signal)), get("api/v2/values?of=topic", { signal }), get("api/v2/subjects?limit=100", { signal }),
  ])
  const tags = [...new Set<string>(subjects.data.flatMap((s: Subject) => Object.keys(s.tags ?? {})))].sort()
  return { catalog, topics: topics.data, tags, empty: subjects.data.length === 0 }
}

// tableOf returns a table by its name or number, or else the first.
export const tableOf = (ref: string, catalog: Table[]) => catalog.find(c => isCalled(c, ref)) ?? catalog[0]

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

// reportDateTitle returns the title of a table's report dates. A daily report has no period to end.
export const reportDateTitle = (table: Table) => table.cadence === "day" ? t("Date") : t("Period end")

const attributes = (table: Table): Field[] => ([
  ["name", t("Name"), "text"], ["subject", t("Subject"), "text"], ["category", t("Category"), "text"], ["report_date", reportDateTitle(table), "date"],
  ["declare_date", t("Declared"), "date"], ["report_type", t("Report type"), "text"], ["listing_date", t("Listed"), "date"], ["topic", t("Topic"), "set"],
] as const).map(([of, title, type]) => ({ of, title, type }))

// Scope resolves the names of one query.
export interface Scope {
  q: Query
  catalog: Table[]
}

// qualified returns the name by which other tables read an indicator or a formula.
export const qualified = (table: Table, id: string) => `${nameOf(table.name)}.${nameOf(id)}`

// fieldsOf lists the fields that a query can use: those of its table, and of all others that the user may read.
export function fieldsOf(scope: Scope, tags: string[]): Field[] {
  const table = tableOf(scope.q.table, scope.catalog)
  const grouped = (group: string, expressions: string[]) => expressions.map(of => ({ ...describe(of, scope), group }))
  const stored = [
    ...grouped(t("Formulas"), (table.formulas ?? []).map(f => nameOf(f.id))),
    ...grouped(t("Indicators"), indicatorsOf(table).map(i => nameOf(i.id))),
    ...readable(scope.catalog).filter(other => other !== table && !other.unused)
      .flatMap(other => grouped(`${t("Table")} ${other.name}`, [...other.formulas ?? [], ...indicatorsOf(other)].map(e => qualified(other, e.id)))),
    ...grouped(t("Attributes"), tags.map(kind => `tag(${inQuotes(kind)})`)), ...attributes(table).map(a => ({ ...a, group: t("Attributes") })),
  ]
  const named = columnsOf(scope.q.columns).filter(c => c.as && !(c.as === columnName(c.of) && stored.some(f => f.of === c.of)))
  return [...grouped(t("Columns of this screen"), named.map(c => c.as!)), ...stored]
}

// columnName makes a name of the words of an expression.
export function columnName(expression: string): string {
  const words = expression.match(/[\p{L}_][\p{L}\p{N}_]*|(?<=`)\d+/gu) ?? ["column"], name = words.join("_").replace(/^\d/, "_$&").slice(0, 40)
  return words.length > 1 ? name : `${name}_2` // one word is the name of what it computes from
}

// returnName is the column that the console adds for the relative change of a price, and returnField describes it.
export const returnName = "quote_return"
export const returnField = (): Partial<Field> => ({ title: t("Change in %"), format: "0.00%", signed: true })

// describe returns the field of an expression or of a column's name.
export function describe(expression: string, { q, catalog }: Scope): Field {
  const names = { catalog, table: tableOf(q.table, catalog), columns: columnsOf(expressionsOf(q)[0]) }
  const of = expression.trim(), name = unquoted(of), column = names.columns.find(c => c.as === name), inner = column?.of ?? of
  const call = callOf(inner), { entry, table } = entryOf(inner, names) ?? {}, attribute = entry ? undefined : attributes(names.table).find(a => a.of === inner)
  const tag = call?.name === "tag" ? call.args[0].slice(1, -1).replaceAll('""', '"') : undefined
  const summed = call?.name === "ttm" && entryOf(call.args[0], names)?.entry
  const ambiguous = entry && table !== names.table && catalog.some(other => other !== table && !other.unused && other.indicators.some(i => i.id === entry.id))
  const title = entry ? titleOf(entry) + (ambiguous ? `, ${table!.name}` : "") : summed ? fill(t("{0}, twelve months"), titleOf(summed)) : attribute?.title ?? tag ?? unquoted(inner)
  const generated = !column || name === "sorted_by" || summed && name.includes(summed.id) || (entry || tag) && name === columnName(inner) // otherwise the user chose the name
  return { of, title: generated ? title : name, type: attribute?.type ?? (tag ? "set" : "number"), ...styleOf(of, names), ...column?.as === returnName && returnField() }
}

export const isPercent = (style: Style) => !!style.format?.endsWith("%")

// display returns a value as people read it.
export function display(v: Value, style: Style = {}): string {
  if (typeof v === "number") return formatCompact(v, style, languageNow(), 3)
  return Array.isArray(v) ? v.join(", ") : String(v ?? "")
}

// brief is display without trailing zeros, for the round values of axes and filters.
// An amount may have a fourth digit, so that neighbouring labels of an axis differ.
export const brief = (v: number, style: Style = {}) => formatCompact(v, style, languageNow(), 4).replace(/(\.\d*?)0+(?=\D*$)/, "$1").replace(/\.(?=\D*$)/, "")
