// The result of a query: time sliders, notices, the table, and why a subject has its rank.
import { Fragment, h, type ComponentChildren } from "preact"
import { useLayoutEffect, useState } from "preact/hooks"
import { timeless } from "./answer.ts"
import { describe, display, reportDateTitle, tableOf, titleOf, type Field } from "./fields.ts"
import { useNarrow } from "./hooks.ts"
import { Marked } from "./marks.tsx"
import { Notices } from "./notices.tsx"
import { isPrice, quoteColumns, withCents } from "./prices.ts"
import { byExpressions, columnsOf, expressionsOf, hasRanks, keysOf, plain, sortedBy, subjectLink, valuesOf } from "./query.js"
import { Line, lineOf, points, useLines } from "./spark.jsx"
import { followsSplits } from "./splits.ts"
import { Star } from "./star.tsx"
import { Table as Grid } from "./table.jsx"
import { Left, moveColumn, TimeSlider, Why } from "./time.jsx"
import type { Answer, Change, Query, Row, Table, Value } from "./types.ts"
import { fill, t } from "./words.js"

interface Column {
  title: string
  id?: string // the name of a column of values
  detail?: string // a second line of the title
  hint?: string
  of: (row: Row) => Value
  text?: (v: Value) => string
  cell?: (row: Row) => ComponentChildren
  number?: boolean
  width?: number
  extra?: number // width beside the text
  order?: string // "asc" or "desc" if the result is sorted by it
  sort?: () => void
}

interface Props {
  answer: Answer
  asked?: Query // the latest query, whose dates the sliders show before its answer arrives
  move: Change
  theme: string
  catalog: Table[]
  keepOrder?: boolean // the columns keep their order; otherwise the sorted column and the dates come first
  unranked?: boolean // a plain list, without ranks and sliders
  fields?: Record<string, Partial<Field>> // replace what the catalog says about columns
  // A live result reloads its sparklines when this number changes. Without the number, each new result reloads them.
  revision?: number
}

// sorting makes a column sortable: a click sorts by it, and a second one reverses the order.
function sorting(q: Query, name: string, first: string, move: Change): Pick<Column, "order" | "sort"> {
  if (q.kind === "period" || q.kind === "recent") return {}
  const [shown, keys] = expressionsOf(q), [key] = keysOf(keys)
  const order = sortedBy(q) !== name ? undefined : byExpressions(q) ? key.order : q.order
  const next = order ? order === "asc" ? "desc" : "asc" : first
  if (!byExpressions(q)) return { order, sort: () => move({ field: name, order: next }) }
  const column = columnsOf(shown).find(c => (c.as ?? plain(c.of)) === name), of = name === "sorted_by" ? column?.of : column?.as ?? column?.of ?? name
  return { order, sort: () => move({ [q.kind === "groups" ? "ranked" : "sort"]: `${of} ${next}` }) }
}

function valueColumns({ answer: { q }, move, catalog, fields }: Props): Column[] {
  const names: string[] = valuesOf(q).filter((name: string) => q.kind === "groups" || name !== "name" && name !== "subject")
  return names.map(name => {
    const field = { ...describe(name, { q, catalog }), ...fields?.[name], ...name === "year" && { format: "0" } }, expression = columnsOf(expressionsOf(q)[0]).find(c => c.as === name)?.of
    const hasPrices = isPrice(expression ?? name, { q, catalog })
    const styleOf = (v: Value) => hasPrices ? withCents(v, field) : field
    return {
      id: name, title: field.title, hint: expression && name !== "sorted_by" ? `${name} = ${expression}` : expression ?? name, number: field.unit || field.format ? true : undefined,
      of: row => row.data[name], text: v => display(v, styleOf(v)), cell: row => <Marked value={row.data[name]} style={styleOf(row.data[name])} tick={row.ticks?.[name]} />,
      extra: field.signed ? 0.5 : 0, ...sorting(q, name, field.type === "text" ? "asc" : "desc", move),
    }
  })
}

// subjectColumns has the star, the key, which explains the rank, and the name, which leads to the subject's page.
// A phone has them in one cell with the rank, which leaves room for two values.
function subjectColumns({ answer: { q }, move, unranked }: Props, narrow: boolean, choose: (row: Row) => void): Column[] {
  const key = (row: Row) => <button type="button" class="link key" data-rank={unranked ? null : row.rank} title={t("Why")} onClick={() => choose(row)}>{row.subject}</button>
  const name = (row: Row) => <a class="name" href={subjectLink(row.subject, q.table)}>{row.name || row.subject}</a>
  if (narrow) return [{ title: t("Name"), of: row => row.name, width: 17.5, cell: row => <><Star subject={row.subject} />{name(row)}{key(row)}</>, ...sorting(q, "name", "asc", move) }]
  return [
    { title: t("Subject"), of: row => row.subject, extra: 3, cell: row => <><Star subject={row.subject} />{key(row)}</>, ...sorting(q, byExpressions(q) ? "subject" : "subject_key", "asc", move) },
    { title: t("Name"), of: row => row.name, cell: name, ...sorting(q, "name", "asc", move) },
  ]
}

function trendColumn(table: Table, id: string, adjusted: boolean, lines: Map<string, number[]>): Column {
  const measure = [...table.indicators, ...table.formulas ?? []].find(entry => entry.id === id)!
  return {
    title: t("Trend"), detail: adjusted ? t("split-adjusted") : "", hint: fill(t("{0}, in the last {1} reports"), titleOf(measure), points),
    of: () => "", width: 12.5, cell: row => <Line values={lines.get(row.subject)} />,
  }
}

function columnsFor(props: Props, narrow: boolean, choose: (row: Row) => void, trend: Column[]): Column[] {
  const { q, before, rows } = props.answer, values = valueColumns(props), subject = subjectColumns(props, narrow, choose)
  const report = (title: string, name: string): Column => ({ title, of: row => row.report?.[name] ?? "" })
  const reportDate = report(reportDateTitle(tableOf(q.table, props.catalog)), "end_date")
  const rank: Column[] = narrow || props.unranked ? [] : [{ title: "#", of: row => row.rank, text: v => String(v ?? ""), number: true, width: String(rows.length).length + 3 }]
  if (q.kind === "groups") return [{ title: t("Group"), of: row => row.group }, ...values]
  if (q.kind === "selection" && q.dated) return [reportDate, ...rank, ...subject, ...values]
  if (hasRanks(q)) {
    const dates = ["report_date", "end_date"], by = sortedBy(q)
    // A phone has room for two or three values, so the price and its change come first.
    const { price, change } = quoteColumns({ q, catalog: props.catalog })
    const position = ({ id }: Column) => narrow && id === price ? -2 : narrow && id === change ? -1
      : id === by && (narrow || !props.keepOrder) ? 0 : !dates.includes(id!) ? 2 : narrow || props.keepOrder ? 3 : 1
    return [...rank, ...before ? [{ ...moveColumn(before), width: narrow ? 7 : 10 }] : [], ...subject, ...trend, ...values.sort((a, b) => position(a) - position(b))]
  }
  const details = [report(t("Fiscal"), "period"), ...q.kind === "recent" ? [report(t("Type"), "report_type")] : [], report(t("Declared"), "declare_date")]
  return [...subject, reportDate, ...narrow ? [...values, ...details] : [...details, ...values]]
}

// orderOf identifies the order of a query's rows. More rows, other columns and other dates keep the place in the table.
const orderOf = (q: Query) => timeless({ ...q, limit: "", columns: "" })

export function Result(props: Props) {
  const { answer, move, theme, catalog } = props, { q, rows, before } = answer
  const [chosen, choose] = useState<Row | null>(null)
  const narrow = useNarrow(), table = tableOf(q.table, catalog), line = hasRanks(q) && !narrow && lineOf(q, table)
  const adjusted = !!line && followsSplits(table, line, catalog)
  const revision = props.revision ?? rows
  const [lines, see] = useLines(q, line, table, adjusted, revision) as [Map<string, number[]>, (rows: Row[], first: number) => void]
  useLayoutEffect(() => choose(null), [timeless(q)]) // a deferred effect would undo a quick click
  const row = chosen && (rows.find(r => r.subject === chosen.subject) ?? chosen)
  return <>
    {hasRanks(q) && rows.length > 0 && rows.every(r => r.rank === null) && <p class="notice" data-figure="unranked">{t("No row has a value of")} <span title={sortedBy(q)}>{describe(sortedBy(q), { q, catalog }).title}</span>.</p>}
    {hasRanks(q) && !props.unranked && <TimeSlider q={q} moment={props.asked ?? q} rows={rows} catalog={catalog} move={move} />}
    <Notices notices={answer.notices} scope={{ q, catalog }} change={move} />
    {before && <Left answer={answer} choose={choose} />}
    {row && <Why answer={answer} row={row} theme={theme} catalog={catalog} indicators={table.indicators.map(i => i.id)} close={() => choose(null)} />}
    <Grid about={orderOf(q)} name={t("Results")} columns={columnsFor(props, narrow, choose, line ? [trendColumn(table, line, adjusted, lines)] : [])}
      rows={rows} chosen={row} see={see} revision={revision} narrow={narrow} />
  </>
}
