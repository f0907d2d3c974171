// The part "Explorer": a query by form or text, its answer as a table, and the same query for other programs.
import { h } from "preact"
import { useLayoutEffect, useState } from "preact/hooks"
import { useAnswer } from "./answer.ts"
import { get } from "./api.js"
import { LeftOut } from "./counts.tsx"
import { useDefinitions } from "./definitions.ts"
import { Export, Same } from "./export.tsx"
import { know, tableOf } from "./fields.ts"
import { Form } from "./form.jsx"
import { useLoaded } from "./hooks.ts"
import { Kept } from "./kept.jsx"
import { aggregates, comparableOf, topicsOf } from "./opening.ts"
import { Trouble } from "./parts.jsx"
import { pricesFirst } from "./prices.ts"
import { complete, empty, fromHash, hasRanks, maxRows, nameOf, screenOf, toHash } from "./query.js"
import { Result } from "./result.tsx"
import { Missing } from "./subjects.jsx"
import { fromText } from "./text.js"
import { Welcome } from "./welcome.tsx"
import { fill, t } from "./words.js"

// start completes a query that says nothing yet with what the server has.
function start(q, { catalog, topics, tags }) {
  const table = tableOf(q.table, catalog), indicators = (table?.indicators || []).filter(i => !i.retired), ids = indicators.map(i => i.id)
  if (q.ids || q.columns || q.where || q.by || ids.length === 0) return q
  const topic = q.topic || q.subjects || q.kind === "screen" ? q.topic : [...topics].sort((a, b) => b.subjects - a.subjects)[0]?.value || ""
  const figure = comparableOf(indicators[0], table) // A ranking accepts a bare flow, but a screen and groups do not.
  return {
    ...q, topic, ids: [...ids.slice(0, 3), "report_date"].join(","), field: ids[0], columns: `report_date, ${ids.slice(0, 3).map(nameOf).join(", ")}`, sort: `${figure} desc`,
    tag: tags[0] || "", by: tags[0] ? `tag("${tags[0]}")` : "category", figures: `n = count(), typical = median(${figure}), total = sum(${figure})`, ranked: "total desc",
  }
}

// filled is start with the indicators that the subjects of its topic have, so that no column is empty.
async function filled(q, known, topics) {
  const first = start(q, { ...known, topics }), table = tableOf(q.table, known.catalog)
  if (first === q) return q
  const some = table.indicators.filter(i => !i.retired).slice(0, 32)
  const counts = await aggregates(screenOf({ ...empty, kind: "screen", table: q.table, topic: first.topic }), some.map(i => `count(${nameOf(i.id)})`))
  const indicators = some.filter((_, i) => counts[i] > 0)
  return indicators.length ? start(q, { ...known, topics, catalog: [{ ...table, indicators }] }) : first
}

// someSubjects returns a list of subjects with reports in a table, for a ranking without a topic.
async function someSubjects(table) {
  const rows = await get("api/v2/screen", { body: { ...(table && { table }), limit: 100 } }).then(some => some.data, () => [])
  return rows.map(row => row.subject.subject).join(",")
}

// opening returns the query of a visit without a link. A link without a table means the default table instead.
async function opening(known) {
  const [first] = pricesFirst(known.catalog), table = !first || first === known.catalog[0] ? "" : first.name
  const topics = await topicsOf(table, known)
  if (topics.length === 0) return { ...empty, table, subjects: await someSubjects(table) }
  // A ranking needs a topic. If each would hide half of the table, a screen shows all subjects.
  return { ...empty, table, ...topics.every(topic => 2 * topic.subjects <= first?.subjects) && { kind: "screen" } }
}

// left is the form that a user last had open, for a return from another page.
let left = null

// Explorer stays while its links are followed. visits counts them, since the same link may be followed again.
export function Explorer({ hash, visits, theme, user }) {
  const { value, error } = useLoaded(async signal => {
    const known = await know(user, signal)
    if (!hash.includes("?") && left?.user === user) return { known, first: left.form, firstVisit: visits }
    const linked = hash.includes("?") ? fromHash(hash) : await opening(known)
    return { known, first: { q: await filled(linked, known, await topicsOf(linked.table, known)) }, firstVisit: visits }
  }, [])
  if (!value) return <Trouble error={error} />
  if (value.known.empty) return <Welcome user={user} filled={() => { location.hash = "#/screener" }} />
  return <Workspace {...value} hash={hash} visits={visits} theme={theme} user={user} />
}

function Workspace({ first, firstVisit, hash, visits, theme, user, ...props }) {
  const { catalog } = useDefinitions(props.known.catalog, user), known = { ...props.known, catalog }
  // The query and the text from which it was read change together. While the text has a fault, q is the last valid query.
  const [form, setForm] = useState(first), { q, typed } = form
  useLayoutEffect(() => { left = { user, form } }, [form])
  const [rejection, setRejection] = useState(null) // why the text was not run
  const { answer, run: send } = useAnswer()
  const [written, setWritten] = useState(typed !== undefined)
  const fault = written && typed !== undefined ? fromText(typed).fault : undefined // The fields show the last valid query.
  const change = part => setForm(now => ({ q: { ...now.q, ...part } }))
  const write = text => setForm(now => ({ q: { ...now.q, ...fromText(text).fields }, typed: text }))
  const run = asked => {
    const query = complete(asked, tableOf(asked.table, known.catalog))
    history.replaceState(null, "", toHash(query))
    setRejection(null)
    send(query)
  }
  const show = next => {
    change(next)
    run(next)
  }
  useLayoutEffect(() => {
    if (visits !== firstVisit && hash.includes("?")) show(fromHash(hash))
    else if (!answer && !fault && (q.ids || q.columns || q.by)) run(q)
  }, [visits])
  // The result is computed again with the definitions by which it is shown.
  useLayoutEffect(() => { if (answer) send(answer.q) }, [catalog])
  const table = tableOf(q.table, known.catalog)?.name
  const topics = useLoaded(() => topicsOf(table, known), [table]).value ?? []

  // open fills the form with what another table has.
  const open = async table => {
    const bare = { ...empty, kind: q.kind, order: q.order, limit: q.limit, table }
    change(start(bare, { ...known, topics: [] }))
    const found = await topicsOf(table, known).catch(() => known.topics) // the answer will say what is wrong
    const { topic } = start(bare, { ...known, topics: found }), subjects = found.length ? "" : await someSubjects(table)
    setForm(now => now.q.table === table && !now.q.topic && !now.q.subjects ? { q: { ...now.q, topic, subjects } } : now)
  }
  const move = moment => show({ ...answer.q, ...moment })
  const shown = written && rejection ? { q, error: rejection } : answer
  return <div class="explorer">
    <div class="side">
      <Form q={q} change={change} typed={typed} write={write} written={written} setWritten={setWritten} run={() => fault ? setRejection(fault) : run(q)} open={open} {...known} topics={topics} />
      <Kept link={!fault && toHash(q)} />
    </div>
    {shown && (shown.q.kind === q.kind && shown.q.table === q.table ? <Answer answer={shown} move={move} theme={theme} catalog={known.catalog} />
      : <p class="dim" data-figure="stale">{t("Run shows the answer.")}</p>)}
  </div>
}

function Answer({ answer, move, theme, catalog }) {
  const { q, rows, total, universe, unknown, leftOut, error } = answer
  if (error) return <section class="answer"><Trouble error={error} /></section>
  return <section class="answer">
    <div class="bar">
      <span role="status"><strong data-figure="rows">{rows.length}</strong> {t("rows")}{total !== undefined && <span>, <span data-figure="total">{total}</span> {unknown ? fill(t("match, {0} do not, {1} lack data"), universe - total - unknown, unknown) : t("satisfy the condition")}
        <LeftOut count={leftOut} /></span>}
        <More q={q} rows={rows} total={total} move={move} /></span>
      <span class="right">{q.kind === "screen" && <a href={toHash(q, "screener")}>{t("Open in the screener")}</a>}<Export q={q} catalog={catalog} hash={toHash(q)} /></span>
    </div>
    <Missing q={q} rows={rows} move={move} />
    <Result answer={answer} move={move} theme={theme} catalog={catalog} />
    <Same q={q} catalog={catalog} />
  </section>
}

// More says how many rows there are beyond those of a ranked answer, and asks for them.
function More({ q, rows, total, move }) {
  const cut = hasRanks(q) && rows.length > 0 && rows.length >= Number(q.limit || 10)
  const counted = useLoaded(async signal => cut && total === undefined && !q.type && !q.from
    ? { rows, ...await get("api/v2/screen", { body: { ...screenOf(q), columns: undefined, sort: undefined, limit: 1 }, signal }) } : null, [rows]).value
  const all = counted?.rows === rows ? counted.total : total
  if (!cut || all !== undefined && all <= rows.length) return null
  return <span>{" "}{total === undefined && all !== undefined && <span>{t("of")} <span data-figure="all">{all}</span></span>}{" "}
    {rows.length < maxRows && <button type="button" onClick={() => move({ limit: String(Math.min(maxRows, 10 * rows.length)) })}>{t("More rows")}</button>}</span>
}
