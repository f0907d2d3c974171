// The editor of one filter: a field, an operator and values.
import { h } from "preact"
import { useLayoutEffect, useRef, useState } from "preact/hooks"
import { get } from "./api.js"
import { arity, filtersOf, literalOf, typedOf, valueOf, type Filter } from "./conditions.ts"
import { brief, describe, fieldsOf, isPercent, type Field, type Scope } from "./fields.ts"
import { Histogram, rounded, useDistribution } from "./histogram.tsx"
import { useAction, useLoaded } from "./hooks.ts"
import { Choice, Trouble } from "./parts.jsx"
import { checkColumns, FieldList } from "./picker.tsx"
import { caselessFilter, listOf } from "./spellings.ts"
import type { Topic } from "./types.ts"
import { languageNow, t } from "./words.js"

const operators = {
  number: [">", ">=", "<", "<=", "between", "=", "!="], date: [">=", "<=", "between", "="], text: ["contains", "=", "!=", "starts_with"], set: ["has", "contains"],
}

// operatorName returns an operator as a chip shows it.
export function operatorName(op: string): string {
  return new Map([
    [">=", "≥"], ["<=", "≤"], ["!=", "≠"], ["between", t("between")], ["has", t("is")], ["contains", t("contains")], ["starts_with", t("starts with")],
    ["is missing", t("is missing")], ["is not missing", t("has a value")],
  ]).get(op) ?? op
}

// fieldOfFilter returns the field that a filter compares. Its literal has the last word on the type.
export function fieldOfFilter({ of, op, values: [literal = ""] }: Filter, scope: Scope): Field {
  const field = describe(of!, scope)
  if (literal.startsWith("date(")) return { ...field, type: "date" }
  if (literal.startsWith('"')) return { ...field, type: op === "has" || field.type === "set" ? "set" : "text" }
  return literal.endsWith("%") && !isPercent(field) ? { ...field, format: "0.0%" } : field
}

interface Props {
  scope: Scope
  tags: string[]
  filter?: Filter // none for a new one
  apply: (text: string, field?: Field) => void
}

export function FilterEditor({ scope, tags, filter, apply }: Props) {
  const [field, setField] = useState(filter?.op ? fieldOfFilter(filter, scope) : null)
  if (filter && !filter.op) return <TextEditor text={filter.text} apply={apply} />
  const custom = async (text: string) => {
    // A whole comparison that is typed into the search is a filter already.
    if (filtersOf(text).length > 1 || /[<>=]|\s(has|contains|between|in|is|or)\s/.test(text.replace(/\(.*\)/, ""))) return apply(text)
    await checkColumns(scope.q, text)
    setField(describe(text, scope))
  }
  if (!field) return <FieldList fields={fieldsOf(scope, tags)} pick={setField} custom={custom} />
  return <Comparison scope={scope} field={field} filter={filter?.of === field.of ? filter : undefined} back={() => setField(null)} apply={text => apply(text, field)} />
}

function TextEditor({ text, apply }: { text: string; apply: (text: string) => void }) {
  const [typed, setTyped] = useState(text)
  return <div class="editor">
    <textarea data-first rows={3} spellcheck={false} aria-label={t("Condition")} value={typed} onInput={e => setTyped(e.currentTarget.value)} />
    <button type="button" class="main" onClick={() => apply(typed.trim())}>{t("Apply")}</button>
  </div>
}

// useSuggestions loads the values of a tag or of the topics.
function useSuggestions(scope: Scope, field: Field): Topic[] {
  const { q } = scope, of = listOf(field, scope)
  const query = new URLSearchParams({ of, limit: "500", ...q.topic && { topic: q.topic } })
  return useLoaded(async signal => of ? (await get(`api/v2/values?${query}`, { signal })).data : [], [of]).value ?? []
}

function Comparison({ scope, field, filter, back, apply }: { scope: Scope; field: Field; filter?: Filter; back: () => void; apply: (text: string) => void }) {
  const percent = isPercent(field), typedFor = (v: number | string) => typeof v === "number" ? typedOf(v, percent, languageNow()) : v
  const [op, setOp] = useState(filter?.op ?? operators[field.type][0])
  const [typed, setTyped] = useState([0, 1].map(i => filter?.values[i] ? typedFor(valueOf(filter.values[i])) : ""))
  const { value: distribution, error } = useDistribution(scope.q, field), suggestions = useSuggestions(scope, field)
  const first = useRef<HTMLInputElement>(null)
  useLayoutEffect(() => first.current?.focus(), [])
  useLayoutEffect(() => { // start at the median, unless something was typed meanwhile; typing replaces it
    const input = first.current
    if (!distribution || !input || input.value) return
    const median = input.value = typedFor(rounded(distribution.quantiles[2]))
    input.setSelectionRange(0, median.length)
    setTyped(now => [median, now[1]])
  }, [distribution])
  const literals = typed.slice(0, arity(op)).map(text => literalOf(text, field.type, percent)), values = literals.map(l => l === null ? NaN : Number(valueOf(l)))
  const set = (i: number, text: string) => setTyped(typed.map((old, at) => at === i ? text : old))
  const pick = (v: number) => set(op === "between" && (isNaN(values[1]) ? v > values[0] : v > (values[0] + values[1]) / 2) ? 1 : 0, typedFor(v))
  const shortcut = (label: string, to: string, quantile: number) => <button type="button" title={`${to} ${brief(rounded(quantile), field)}`} onClick={() => {
    setOp(to)
    set(0, typedFor(rounded(quantile)))
  }}>{label}</button>
  const applying = useAction(), invalid = literals.map((literal, i) => typed[i] !== "" && literal === null)
  const submit = (event: Event) => {
    event.preventDefault()
    applying.act(async () => apply(await caselessFilter(field, op, literals as string[], scope)))
  }
  return <form class="editor" onSubmit={submit}>
    <div class="bar"><strong>{field.title}</strong><button type="button" class="link right" onClick={back}>{t("Change")}</button></div>
    {field.type === "number" && <div class="plot">
      {distribution ? <Histogram of={distribution} op={op} values={values} field={field} pick={pick} /> : distribution === null && <p class="dim">{t("No subject has a value.")}</p>}
      <Trouble error={error} />
    </div>}
    {distribution && <div class="shortcuts">
      {shortcut(t("Top 10 %"), ">=", distribution.quantiles[4])}{shortcut(t("Top 25 %"), ">=", distribution.quantiles[3])}{shortcut(t("Bottom 25 %"), "<=", distribution.quantiles[1])}
    </div>}
    <div class="comparison">
      <Choice aria-label={t("Operator")} value={op} change={setOp} options={[...new Set([...operators[field.type], op, "is not missing", "is missing"])].map(o => [o, operatorName(o)])} />
      {literals.map((_, i) => <label key={i} class="value">
        <input ref={i === 0 ? first : undefined} name={`value${i}`} type={field.type === "date" ? "date" : "text"} list="filter-values" autocomplete="off" aria-label={i === 0 ? t("Value") : t("Upper value")}
          aria-invalid={invalid[i]} placeholder={field.type === "number" && !percent ? t("such as 2.5 or 10B") : ""} value={typed[i]} onInput={e => set(i, e.currentTarget.value)} />
        {percent && <span>%</span>}
      </label>)}
      <button class="main" disabled={literals.includes(null) || applying.busy}>{t("Apply")}</button>
    </div>
    {field.type === "number" && invalid.includes(true) && <p class="trouble" role="alert">{t("Which number is this? Write it like 0.125, 1250 or 2.5B.")}</p>}
    <Trouble error={applying.error} />
    <datalist id="filter-values">{suggestions.map(s => <option key={s.value} value={s.value}>{s.subjects}</option>)}</datalist>
  </form>
}
