// The form of a query, and the same as a text. What is wrong is marked while somebody types.
import { Fragment, h } from "preact"
import { get } from "./api.js"
import { inText, useCheck } from "./check.js"
import { Choice, Field, Tabs } from "./parts.jsx"
import { offered, titleOf } from "./fields.ts"
import { Help } from "./help.jsx"
import { useLoaded } from "./hooks.ts"
import { inPlainWords } from "./messages.ts"
import { byExpressions, hasRanks, hasUniverse, hindsight } from "./query.js"
import { SubjectKeys } from "./subjects.jsx"
import { fromText, toText } from "./text.js"
import { t } from "./words.js"

// open is called with another table. typed is the text that stands for q, if one was typed, and write is called with the next.
// written says whether the text is shown instead of the fields.
export function Form({ q, change, typed, write, written, setWritten, run, open, catalog, topics, tags }) {
  const fault = useCheck(q)
  const submit = event => {
    event.preventDefault()
    run()
  }
  return <form class="query" onSubmit={submit}>
    <Tabs label={t("Query by")} value={written} change={setWritten} options={[[false, t("Form")], [true, t("Text")]]} />
    {written ? <Text text={typed ?? toText(q)} write={write} run={run} fault={fault} /> : <Fields q={q} change={change} open={open} fault={fault} catalog={catalog} topics={topics} tags={tags} />}
    <button class="main">{t("Run")}</button>
  </form>
}

function Fields({ q, change, open, fault, catalog, topics, tags }) {
  const table = catalog.find(c => c.name === q.table || String(c.number) === q.table) || catalog[0]
  const indicators = (table?.indicators || []).filter(i => !i.retired)
  const ofTopic = hasRanks(q) || byExpressions(q) || q.kind === "selection"
  const selects = q.kind === "selection"
  const input = (name, field, rest) => <Input q={q} change={change} fault={fault} name={name} field={field} {...rest} />
  const day = (name, field) => input(name, field, { type: "date" })
  const check = (name, field) => <label class="check"><input type="checkbox" checked={!!q[field]} onChange={e => change({ [field]: e.currentTarget.checked ? "yes" : "" })} /> {t(name)}</label>
  return <div class="fields">
    <Tabs label={t("Kind of query")} value={q.kind} change={kind => change({ kind })} options={[["ranking", t("Ranking")], ["period", t("Period")], ["recent", t("Recent")],
      ["selection", t("Selection")], ["screen", t("Screen")], ["groups", t("Groups")]]} />
    <Field name="Table"><Choice value={table?.name || ""} change={name => open(name === catalog[0].name ? "" : name)} options={offered(catalog, table).map(c => [c.name, c.name])} /></Field>
    {ofTopic && <Field name="Topic"><Choice value={q.topic} change={topic => change({ topic })}
      options={[...topics.map(v => [v.value, `${v.value} (${v.subjects})`]), ...(selects ? [] : [["", t("a list of subjects")]])]} /></Field>}
    {(!ofTopic || !q.topic && !selects) && <SubjectKeys q={q} change={change} />}
    {selects && input("Kind of tag", "tag", { list: "tags", required: true })}
    {selects && input("Tag contains", "keyword", { list: "keywords" })}
    {selects && <Keywords q={q} />}
    {byExpressions(q) ? <Expressions q={q} change={change} fault={fault} example={indicators[0]?.id} /> : <Indicators q={q} change={change} fault={fault} indicators={indicators} />}
    {(q.kind === "ranking" || selects) && input("Sort by", "field", { list: "indicators" })}
    {(q.kind === "ranking" || selects) && <Field name="Order"><Choice value={q.order} change={order => change({ order })} options={[["desc", t("descending")], ["asc", t("ascending")]]} /></Field>}
    {byExpressions(q) && input("Only among", "among", { wide: true, spellcheck: false, placeholder: t("all subjects") })}
    {byExpressions(q) && q.params && input("Parameters", "params", { wide: true, spellcheck: false })}
    {byExpressions(q) && input("Maximum age", "fresh", { placeholder: t("automatic") })}
    {input("Report type", "type", { placeholder: t("any") })}
    {selects && check("Date by date", "dated")}
    {(hasRanks(q) || q.kind === "groups") && day("Reports up to", "at")}
    {(q.kind === "period" || q.kind === "ranking" || selects) && day("From", "from")}
    {(q.kind === "period" || selects && q.dated) && day("To", "to")}
    {day("Known at", "known")}
    {(byExpressions(q) || hasUniverse(q)) && <Exceptions q={q} change={change} />}
    {q.kind !== "period" && input(q.kind === "recent" ? "Reports of each" : "Rows", "limit", { type: "number", min: 1, max: q.kind === "recent" ? 1000 : 10000 })}
    {(q.kind === "period" || q.kind === "recent") && check("Every declaration", "superseded")}
    {(q.kind === "period" || q.kind === "recent") && check("Adjusted for splits", "adjusted")}
    <datalist id="indicators">{indicators.map(i => <option key={i.id} value={i.id}>{i.title && titleOf(i)}</option>)}</datalist>
    <datalist id="tags">{tags.map(kind => <option key={kind} value={kind} />)}</datalist>
  </div>
}

// Input is one field of a query, with its fault.
export const Input = ({ q, change, fault, name, field, wide = false, ...rest }) => <Field name={name} wide={wide}>
  <input value={field === "known" && q.known === hindsight ? "" : q[field]} aria-invalid={fault?.field === field} onInput={e => change({ [field]: e.currentTarget.value })} {...rest} />
  {fault?.field === field && <Fault text={q[field]} fault={fault} />}
</Field>

// Exceptions lets a screen see what it leaves out by default: later declarations, and overdue or delisted subjects.
// A ranking leaves out only the subjects.
export function Exceptions({ q, change }) {
  const check = (name, field, value) => <label class="check">
    <input type="checkbox" name={value} checked={q[field] === value} onChange={e => change({ [field]: e.currentTarget.checked ? value : "" })} /> {name}
  </label>
  return <>{byExpressions(q) && check(t("With hindsight"), "known", hindsight)}{check(t("Keep overdue and delisted"), "fresh", "none")}</>
}

// Keywords suggests the texts of the tags of a kind.
function Keywords({ q }) {
  const from = `api/v2/values?of=tag.${encodeURIComponent(q.tag)}&topic=${encodeURIComponent(q.topic)}&limit=200`
  const texts = useLoaded(signal => get(from, { signal }), [from], 250).value?.data.map(v => v.value) ?? [] // the check says what is wrong
  return <datalist id="keywords">{texts.map(text => <option key={text} value={text} />)}</datalist>
}

function Indicators({ q, change, fault, indicators }) {
  const add = id => id && change({ ids: q.ids ? `${q.ids.replace(/[\s,]+$/, "")},${id}` : id })
  return <Field name="Indicators" wide>
    <input value={q.ids} required aria-invalid={fault?.field === "ids"} onInput={e => change({ ids: e.currentTarget.value })} />
    {fault?.field === "ids" && <Fault text={q.ids} fault={fault} />}
    <Choice aria-label={`${t("Indicators")}: ${t("add")}`} value="" change={add}
      options={[["", `+ ${t("add")}`], ...indicators.map(i => [i.id, i.title ? `${i.id}: ${titleOf(i)}` : i.id])]} />
  </Field>
}

const expressions = {
  screen: [["Condition", "where"], ["Columns", "columns"], ["Sort by", "sort"]],
  groups: [["Condition", "where"], ["Group by", "by"], ["Columns", "figures"], ["Sort by", "ranked"]],
}

export const Expressions = ({ q, change, fault, example }) => <>{expressions[q.kind].map(([name, field]) =>
  <Field key={field} name={name} wide>
    <textarea name={field} rows={field === "where" ? 4 : field === "by" ? 1 : 2} spellcheck={false} value={q[field]} required={field === "by"} aria-invalid={fault?.field === field}
      placeholder={field === "where" && example ? `${example} > 0 and yoy(${example}) > 10%` : ""}
      onInput={e => change({ [field]: e.currentTarget.value })} />
    {fault?.field === field && <Fault text={q[field]} fault={fault} />}
  </Field>)}<Help /></>

// Text is the query as the command line takes it. Control and Enter run it.
function Text({ text, write, run, fault }) {
  const read = fromText(text)
  const wrong = read.fault ? { ...read.fault, at: Array.from(text.slice(0, read.fault.at)).length } : fault && inText(fault, text, read.fields, read.places)
  return <Field name="As on the command line" wide>
    <textarea class="text" rows={9} spellcheck={false} value={text} aria-invalid={!!wrong} onInput={e => write(e.currentTarget.value)}
      onKeyDown={e => e.key === "Enter" && e.ctrlKey && run()} />
    {wrong && <Fault text={text} fault={wrong} />}
  </Field>
}

// Fault shows what is wrong with a text, and marks the character at which it was seen.
function Fault({ text, fault }) {
  const characters = Array.from(text), message = inPlainWords(fault.message)
  if (fault.at === null) return <span class="trouble" role="alert">{message}</span>
  return <span class="trouble" role="alert">
    <code>{characters.slice(Math.max(0, fault.at - 24), fault.at).join("")}<mark>{characters[fault.at] || "\u00a0"}</mark>{characters.slice(fault.at + 1, fault.at + 12).join("")}</code>
    <span>{t("column")} <span data-figure="column">{fault.at + 1}</span>: {message}</span>
  </span>
}
