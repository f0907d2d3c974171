// The catalog: tables with their settings, formulas, saved screens and indicators.
import { Fragment, h } from "preact"
import { useLayoutEffect, useState } from "preact/hooks"
import { get } from "./api.js"
import { catalogOf, indicatorsOf, markUnused, offered, titleOf } from "./fields.ts"
import { FormulaForm } from "./formula.tsx"
import { useLoaded } from "./hooks.ts"
import { Tabs, Trouble } from "./parts.jsx"
import { queryOf, savedTitle } from "./presets.tsx"
import { pricesFirst } from "./prices.ts"
import { toHash } from "./query.js"
import { settingsOf } from "./schema.ts"
import { Confirm, Sheet } from "./sheet.tsx"
import type { Formula, Indicator, PageProps, Table, User } from "./types.ts"
import { fill, t } from "./words.js"

export function Catalog({ user }: PageProps) {
  const { value: tables, error, reload } = useLoaded<Table[]>(async signal => {
    const all = await catalogOf(user, signal)
    return user.roles.includes("read") ? markUnused(all, signal) : all
  }, [])
  const [showsAll, setShowsAll] = useState(false)
  const [name, setName] = useState("")
  if (!tables) return <Trouble error={error} />
  const table = tables.find(c => c.name === name) ?? pricesFirst(tables)[0] ?? offered(tables)[0], shown = showsAll ? tables : offered(tables, table)
  const settings = [[t("Number"), table.number], ...settingsOf(table)].filter(([, v]) => v)
  return <div class="document catalog">
    <div class="bar">
      <h1>{t("Catalog")}</h1><Tabs label={t("Table")} value={table.name} change={setName} options={shown.map(c => [c.name, c.name])} />
      {shown.length < tables.length && <button type="button" class="link" onClick={() => setShowsAll(true)}>{t("Show all tables")}</button>}
    </div>
    <ul class="labels">{settings.map(([setting, v]) => <li key={setting}>{setting}: {v}</li>)}</ul>
    <Definitions table={table} user={user} changed={reload} />
    <Indicators indicators={indicatorsOf(table)} />
  </div>
}

// OpenForm is a formula that is being edited: the name of its table, its definition when the form was opened, and what was typed.
type OpenForm = { of: string; formula: Formula; draft: Formula }

// left has the forms that a user last had open, for a return from another page.
let left: { user: User; forms: OpenForm[] } | null = null

function Definitions({ table, user, changed }: { table: Table; user: User; changed: () => void }) {
  const admin = user.roles.includes("admin")
  // Each formula has its own form, which stays open until it is saved or cancelled. So no other click discards what was typed.
  const [forms, setForms] = useState(left?.user === user ? left.forms : [])
  useLayoutEffect(() => { left = { user, forms } }, [forms])
  const isFormOf = (f: Formula) => (open: OpenForm) => open.of === table.name && open.formula.id === f.id
  const update = (f: Formula, part: (open: OpenForm) => Partial<OpenForm>) => setForms(all => all.map(open => isFormOf(f)(open) ? { ...open, ...part(open) } : open))
  const edit = (f: Formula) => forms.some(isFormOf(f)) ? update(f, open => ({ formula: { ...open.formula } })) : setForms([...forms, { of: table.name, formula: f, draft: f }])
  const [doomed, setDoomed] = useState<{ name: string; change: object } | null>(null)
  const write = (change: object) => get("api/v2/tables", { body: [{ name: table.name, ...change }] }).then(changed)
  const remove = (name: string, change: object) => <button type="button" class="link" aria-label={`${t("Delete")} ${name}`} onClick={() => setDoomed({ name, change })}>{t("Delete")}</button>
  const { formulas = [], screens = [] } = table
  return <>
    <section class="formulas">
      <div class="bar"><h2>{t("Formulas")} <small>{t("Named expressions that work wherever an indicator does.")}</small></h2>
        <span class="right">{admin ? <button type="button" onClick={() => edit({ id: "", expression: "" })}>{t("New formula")}</button> : <span class="dim">{t("Defining one requires the role admin.")}</span>}</span></div>
      {forms.filter(open => open.of === table.name).map(({ of, formula, draft }) => <FormulaForm key={`${of}.${formula.id}`} table={table} formula={formula} draft={draft}
        change={part => update(formula, open => ({ draft: { ...open.draft, ...part } }))} save={f => write({ formulas: [f] })}
        close={() => setForms(all => all.filter(open => !isFormOf(formula)(open)))} />)}
      {formulas.length === 0 ? <p class="dim">{t("None yet.")}</p> : <Sheet stacked name={t("Formulas")} columns={[t("Name"), t("Title"), t("Expression"), t("Unit"), t("Format"), ""]} rows={formulas.map(f => [
        <code data-formula={f.id}>{f.id}</code>, f.title && titleOf(f), <code class="long">{f.expression}</code>, f.unit, f.format,
        admin && <span class="actions"><button type="button" class="link" aria-label={`${t("Edit")} ${f.id}`} onClick={() => edit(f)}>{t("Edit")}</button>{remove(f.id, { formulas: [{ id: f.id, delete: true }] })}</span>,
      ])} />}
    </section>
    {screens.length > 0 && <section>
      <h2>{t("Saved screens")}</h2>
      <Sheet stacked name={t("Saved screens")} columns={[t("Name"), t("Title"), t("Condition"), ""]} rows={screens.map(s => [
        <a href={toHash(queryOf(s, table), "screener")}>{s.name}</a>, s.title && savedTitle(s), <code class="long">{s.where}</code>,
        admin && <span class="actions">{remove(s.name, { screens: [{ name: s.name, delete: true }] })}</span>,
      ])} />
    </section>}
    {doomed && <Confirm verb={t("Delete")} action={() => write(doomed.change)} close={() => setDoomed(null)}><p>{fill(t("Delete {0} for all users?"), doomed.name)}</p></Confirm>}
  </>
}

function Indicators({ indicators }: { indicators: Indicator[] }) {
  const kinds = new Map([["stock", t("balance at the report date")], ["flow", t("flow over the report's period")], ["ytd", t("flow since the start of the fiscal year")], ["ratio", t("ratio")]])
  const meaning = (i: Indicator) => [kinds.get(i.kind ?? ""), i.per_share && t("per share"), i.shares && t("number of shares")].filter(Boolean).join(", ")
  const kind = (i: Indicator) => meaning(i) && <>{i.kind && <code>{i.kind}</code>} <span class="dim">{meaning(i)}</span></>
  return <section class="indicators">
    <h2>{t("Indicators")} <small>{t("The kind determines how ttm() and sq() treat the values.")}</small></h2>
    {indicators.length === 0 ? <p class="dim">{t("None yet.")}</p> : <Sheet stacked name={t("Indicators")} columns={[t("Name"), t("Title"), t("Code"), t("Kind"), t("Unit"), t("Format")]}
      rows={indicators.map(i => [<code>{i.id}</code>, i.title && titleOf(i), i.code, kind(i), i.unit, i.format])} />}
  </section>
}
