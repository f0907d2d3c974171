// A searchable list of fields, and the column picker that is made of it.
import { Fragment, h } from "preact"
import { useRef, useState } from "preact/hooks"
import { get } from "./api.js"
import { filtersOf } from "./conditions.ts"
import { columnName, describe, fieldsOf, tableOf, type Field, type Scope } from "./fields.ts"
import { useAction } from "./hooks.ts"
import { Trouble } from "./parts.jsx"
import { Popover } from "./popover.tsx"
import { columnsOf, columnsText, keysOf, probeOf } from "./query.js"
import { entryOf } from "./styles.ts"
import { namesIn } from "./syntax.ts"
import type { Change, Query } from "./types.ts"
import { fill, t } from "./words.js"

// If pick or custom throws, the list shows the error below its field, which keeps its text.
interface ListProps {
  fields: Field[]
  pick: (field: Field) => void
  checked?: (field: Field) => boolean // makes the items check boxes
  custom: (expression: string) => Promise<void> // takes what was typed as an expression
}

export function FieldList({ fields, pick, checked, custom }: ListProps) {
  const [typed, setTyped] = useState("")
  const { act, error, clear } = useAction()
  const words = typed.toLowerCase().split(/\s+/), expression = typed.trim()
  const found = fields.filter(f => words.every(word => `${f.title} ${f.of}`.toLowerCase().includes(word)))
  const choose = (field: Field) => act(async () => pick(field))
  const take = () => act(async () => {
    await custom(expression)
    setTyped(now => now === typed ? "" : now)
  })
  const enter = (event: KeyboardEvent) => {
    if (event.key !== "Enter" || event.isComposing || !expression) return
    event.preventDefault()
    if (found.length) choose(found.find(f => f.of === expression) ?? found[0])
    else take()
  }
  const label = (f: Field) => <><span>{f.title}</span>{f.title !== f.of && <code>{f.of}</code>}</>
  return <div class="field-list">
    <input type="search" data-first value={typed} spellcheck={false} aria-label={t("Search, or type an expression")} placeholder={t("Search, or type an expression")}
      aria-invalid={!!error} onInput={e => { setTyped(e.currentTarget.value); clear() }} onKeyDown={enter} />
    <Trouble error={error} />
    <div class="options">
      {found.map((f, i) => <Fragment key={`${f.group} ${f.of}`}>
        {f.group !== found[i - 1]?.group && <div class="group">{f.group}</div>}
        {checked ? <label class="option" data-field={f.of}><input type="checkbox" checked={checked(f)} onChange={() => choose(f)} />{label(f)}</label>
          : <button type="button" class="option" data-field={f.of} onClick={() => choose(f)}>{label(f)}</button>}
      </Fragment>)}
      {expression && <button type="button" class="option link" onClick={take}>{fill(t("Use the expression {0}"), expression)}</button>}
    </div>
  </div>
}

const hasColumn = (q: Query, of: string) => columnsOf(q.columns).some(c => c.as === of || c.of === of)

// withColumn returns the columns of a query with one more, unless it has it.
export function withColumn(q: Query, expression: string): string {
  const columns = columnsOf(q.columns), [added] = columnsOf(expression)
  if (!added || hasColumn(q, added.as ?? added.of)) return q.columns
  if (added.as || /^([\p{L}_][\p{L}\p{N}_]*|`[^`]+`)$/u.test(added.of)) return columnsText([...columns, added])
  const base = columnName(added.of)
  let as = base
  for (let n = 2; hasColumn(q, as); n++) as = `${base}_${n}`
  return columnsText([...columns, { as, of: added.of }])
}

// withColumns is withColumn for each expression of a list.
const withColumns = (q: Query, list: string) => columnsOf(list).reduce((columns, c) => withColumn({ ...q, columns }, columnsText([c])), q.columns)

// checkColumns throws the server's error if it rejects some expressions as columns of a screen. Faults of the filters do not count.
export async function checkColumns(q: Query, list: string) {
  const named = columnsText(columnsOf(q.columns).filter(c => c.as))
  const { path, body } = probeOf({ ...q, columns: withColumns({ ...q, columns: named }, list), where: "", among: "", sort: "", top: "" })
  await get(path, { body })
}

// isSortable reports whether a column is safe as a sort key. The reports of a flow may cover different spans, and ahead is only for output.
function isSortable(expression: string, { q, catalog }: Scope): boolean {
  const { entry } = entryOf(expression, { catalog, table: tableOf(q.table, catalog), columns: [] }) ?? {}
  return !(entry && "kind" in entry && (entry.kind === "flow" || entry.kind === "ytd")) && !/\bahead\s*\(/.test(expression)
}

// withoutColumn removes a column. If the result was sorted by it, the next sortable column takes over.
// It throws if a filter or another column refers to the column by its name.
function withoutColumn(scope: Scope, of: string): Partial<Query> {
  const { q } = scope, columns = columnsOf(q.columns), gone = columns.filter(c => c.as === of || c.of === of), left = columns.filter(c => !gone.includes(c))
  const refers = (text: string) => namesIn(text).some(({ qualifier, name }) => !qualifier && gone.some(c => c.as === name))
  const filter = [...filtersOf(q.among), ...filtersOf(q.where)].find(f => refers(f.text)), column = left.find(c => refers(c.of))
  if (filter) throw new Error(fill(t("The filter {0} uses this column. Remove the filter first."), filter.text))
  if (column) throw new Error(fill(t("The column {0} uses this column. Remove that one first."), column.as ?? column.of))
  const keys = keysOf(q.sort).filter(k => !refers(k.of) && !gone.some(c => k.of === c.of)), next = left.find(c => isSortable(c.of, scope))
  return { columns: columnsText(left), sort: keys.map(k => `${k.of} ${k.order}`).join(", ") || (next ? `${next.as ?? next.of} desc` : "") }
}

const alwaysShown = ["name", "subject", "report_date"]

// choicesOf lists the fields that can be columns. It includes the columns that are no fields, so that a wrong one can be removed too.
function choicesOf(scope: Scope, tags: string[]): Field[] {
  const fields = fieldsOf(scope, tags), others = columnsOf(scope.q.columns).filter(c => !c.as && !fields.some(f => f.of === c.of))
  return [...others.map(c => ({ ...describe(c.of, scope), group: t("Columns of this screen") })), ...fields].filter(f => !alwaysShown.includes(f.of))
}

export function ColumnPicker(props: { scope: Scope; tags: string[]; change: Change }) {
  const { scope, tags, change } = props, { q } = scope
  const latest = useRef(props) // The screen may change while the server checks an expression.
  latest.current = props
  const custom = async (list: string) => {
    await checkColumns(q, list)
    latest.current.change({ columns: withColumns(latest.current.scope.q, list) })
  }
  return <Popover label={t("Columns")} name={t("Columns")} kind="menu">{() =>
    <FieldList fields={choicesOf(scope, tags)} checked={f => hasColumn(q, f.of)} custom={custom}
      pick={f => change(hasColumn(q, f.of) ? withoutColumn(scope, f.of) : { columns: withColumn(q, f.of) })} />}
  </Popover>
}
