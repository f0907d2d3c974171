// The form that defines a formula. It previews the largest values while one types.
import { h } from "preact"
import { useLayoutEffect, useRef, useState } from "preact/hooks"
import { get } from "./api.js"
import { display } from "./fields.ts"
import { Help } from "./help.jsx"
import { useAction, useLoaded } from "./hooks.ts"
import { Choice, Field, Trouble } from "./parts.jsx"
import { Confirm } from "./sheet.tsx"
import type { Entry, Formula, Table } from "./types.ts"
import { fill, t } from "./words.js"

const formats = ["0.0%", "0.00%", "0.00", "#,##0", "#,##0.0M", "#,##0.00B"]

async function previewOf(table: Table, { expression, topic, fresh }: Formula, signal: AbortSignal): Promise<{ total: number; data: Entry[] } | null> {
  if (!expression.trim()) return null
  const body = { table: table.name, ...topic && { universe: { topic } }, ...fresh && { fresh },
    columns: [{ as: "previewed", of: expression }], where: "previewed is not missing", sort: [{ of: "previewed" }], limit: 3 }
  return get("api/v2/screen", { body, signal }).catch(error => {
    error.message = error.message.replace(/^column "previewed": /, "")
    throw error
  })
}

// storedFormula returns the formula that has a name now. Somebody may have defined or changed it since the page was loaded.
async function storedFormula(table: Table, id: string): Promise<Formula | undefined> {
  const tables: Table[] = (await get("api/v2/tables")).data
  return tables.find(({ number }) => number === table.number)?.formulas?.find(f => f.id === id)
}

interface Props {
  table: Table
  formula: Formula // as it was defined when the form was opened
  draft: Formula
  change: (part: Partial<Formula>) => void
  save: (f: Formula) => Promise<unknown>
  close: () => void
}

// FormulaForm comes into sight whenever it is given a formula. It asks before it replaces a definition that it has not shown.
export function FormulaForm({ table, formula, draft: f, change, save, close }: Props) {
  const [replaced, setReplaced] = useState<Formula | null>(null)
  const { act, busy, error, clear } = useAction(), form = useRef<HTMLFormElement>(null)
  useLayoutEffect(() => {
    form.current!.querySelector<HTMLElement>(formula.id ? "[name=expression]" : "[name=id]")!.focus({ preventScroll: true })
    form.current!.scrollIntoView({ block: "nearest" })
  }, [formula])
  useLayoutEffect(clear, [f])
  const preview = useLoaded(signal => previewOf(table, f, signal), [f.expression, f.fresh], 250)
  const bind = (name: keyof Formula) => ({ name, value: f[name] ?? "", onInput: (e: Event) => change({ [name]: (e.target as HTMLInputElement).value }) })
  const example = (format: string) => `${display(format.endsWith("%") ? 0.2038 : format.endsWith("M") ? 270_610_000 : format.endsWith("B") ? 27_061_000_000 : 1234.567, { format })}  (${format})`
  const write = () => save({ ...f, id: f.id.trim() }).then(close)
  const submit = (event: Event) => {
    event.preventDefault()
    act(async () => {
      const stored = await storedFormula(table, f.id.trim())
      if (stored && JSON.stringify(stored) !== JSON.stringify(formula)) setReplaced(stored)
      else await write()
    })
  }
  return <form class="card formula" onSubmit={submit} ref={form}>
    <div class="settings">
      <Field name="Name"><input {...bind("id")} required readOnly={formula.id !== ""} placeholder="cash_ratio" spellcheck={false} autocomplete="off" /></Field>
      <Field name="Title"><input {...bind("title")} autocomplete="off" /></Field>
      <Field name="Unit"><input {...bind("unit")} placeholder="currency" /></Field>
      <Field name="Maximum age"><input {...bind("fresh")} placeholder={t("automatic")} spellcheck={false} autocomplete="off" /></Field>
      <Field name="Format"><Choice name="format" value={f.format ?? ""} change={(format: string) => change({ format })}
        options={[["", t("automatic")], ...[...new Set([...formats, formula.format || formats[0]])].map(format => [format, example(format)])]} /></Field>
    </div>
    <Field name="Expression"><textarea {...bind("expression")} rows={2} required spellcheck={false} placeholder="cash / assets" aria-invalid={!!preview.error} /></Field>
    <Trouble error={error ?? preview.error} />
    {preview.value && <p class="dim" data-figure="preview">{fill(preview.value.total === 1 ? t("{0} subject has a value.") : t("{0} subjects have a value."), display(preview.value.total))}{" "}
      {preview.value.data.map(row => `${row.subject.name || row.subject.subject}: ${display(row.data.previewed, f)}`).join(" · ")}</p>}
    <Help />
    <div class="bar">
      <button class="main" disabled={busy}>{formula.id ? t("Replace") : t("Define")}</button>
      <button type="button" onClick={close}>{t("Cancel")}</button>
    </div>
    {replaced && <Confirm verb={t("Replace")} action={write} close={() => setReplaced(null)}>
      <p>{fill(t("Replace the formula {0} for all users? It is now:"), replaced.id)}</p><code class="long">{replaced.expression}</code>
    </Confirm>}
  </form>
}
