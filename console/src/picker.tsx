// A searchable list of fields, and the column picker that is made of it.
import { Fragment, h } from "preact"
import { useState } from "preact/hooks"
import { columnName, fieldsOf, type Field, type Scope } from "./fields.ts"
import { Popover } from "./popover.tsx"
import { columnsOf, columnsText, keysOf } from "./query.js"
import type { Change, Query } from "./types.ts"
import { fill, t } from "./words.js"

interface ListProps {
  fields: Field[]
  pick: (field: Field) => void
  checked?: (field: Field) => boolean // makes the items check boxes
  custom: (expression: string) => void // takes what was typed as an expression
}

export function FieldList({ fields, pick, checked, custom }: ListProps) {
  const [typed, setTyped] = useState("")
  const words = typed.toLowerCase().split(/\s+/), expression = typed.trim()
  const found = fields.filter(f => words.every(word => `${f.title} ${f.of}`.toLowerCase().includes(word)))
  const take = () => {
    custom(expression)
    setTyped("")
  }
  const enter = (event: KeyboardEvent) => {
    if (event.key !== "Enter" || event.isComposing || !expression) return
    event.preventDefault()
    if (found.length) pick(found.find(f => f.of === expression) ?? found[0])
    else take()
  }
  const label = (f: Field) => <><span>{f.title}</span>{f.title !== f.of && <code>{f.of}</code>}</>
  return <div class="field-list">
    <input type="search" data-first value={typed} spellcheck={false} aria-label={t("Search, or type an expression")} placeholder={t("Search, or type an expression")}
      onInput={e => setTyped(e.currentTarget.value)} onKeyDown={enter} />
    <div class="options">
      {found.map((f, i) => <Fragment key={`${f.group} ${f.of}`}>
        {f.group !== found[i - 1]?.group && <div class="group">{f.group}</div>}
        {checked ? <label class="option" data-field={f.of}><input type="checkbox" checked={checked(f)} onChange={() => pick(f)} />{label(f)}</label>
          : <button type="button" class="option" data-field={f.of} onClick={() => pick(f)}>{label(f)}</button>}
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

// withoutColumn removes a column. If the result was sorted by it, the next column takes over.
function withoutColumn(q: Query, of: string): Partial<Query> {
  const columns = columnsOf(q.columns), gone = columns.filter(c => c.as === of || c.of === of), left = columns.filter(c => !gone.includes(c))
  const keys = keysOf(q.sort).filter(k => !gone.some(c => k.of === c.as || k.of === c.of))
  return { columns: columnsText(left), sort: keys.map(k => `${k.of} ${k.order}`).join(", ") || (left.length ? `${left[0].as ?? left[0].of} desc` : "") }
}

export function ColumnPicker({ scope, tags, change }: { scope: Scope; tags: string[]; change: Change }) {
  const { q } = scope, always = ["name", "subject", "report_date"]
  const add = (expression: string) => change({ columns: withColumn(q, expression) })
  return <Popover label={t("Columns")} name={t("Columns")} kind="menu">{() =>
    <FieldList fields={fieldsOf(scope, tags).filter(f => !always.includes(f.of))} checked={f => hasColumn(q, f.of)} custom={add}
      pick={f => hasColumn(q, f.of) ? change(withoutColumn(q, f.of)) : add(f.of)} />}
  </Popover>
}
