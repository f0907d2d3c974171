// The page of watchlists: their live prices, and their names.
import { Fragment, h } from "preact"
import { useEffect, useState } from "preact/hooks"
import { useDefinitions } from "./definitions.ts"
import { know, readable } from "./fields.ts"
import { useLoaded } from "./hooks.ts"
import { choose, createList, damagedKey, deleteList, listTitle, renameList, replaceListed, setListed, useLists } from "./lists.ts"
import { useLive } from "./live.ts"
import { LiveState } from "./marks.tsx"
import { firstOpening } from "./opening.ts"
import { Tabs, Trouble } from "./parts.jsx"
import { Popover } from "./popover.tsx"
import { marketsOf, quoteFields, quotesOf } from "./prices.ts"
import { complete, subjectLink, toHash } from "./query.js"
import { useRefresh } from "./refresh.ts"
import { Result } from "./result.tsx"
import { Search } from "./search.tsx"
import { Confirm } from "./sheet.tsx"
import { Star } from "./star.tsx"
import { resolve } from "./subjects.jsx"
import type { PageProps, Query, Table } from "./types.ts"
import { fill, t } from "./words.js"

export function Watchlists({ user, theme }: PageProps) {
  const { lists, current, damaged } = useLists()
  const [deleting, setDeleting] = useState(false)
  const { value, error } = useLoaded(async signal => {
    const known = await know(user, signal)
    return { catalog: known.catalog, opening: await firstOpening(readable(known.catalog), known) }
  }, [])
  const { catalog } = useDefinitions(value?.catalog, user)
  return <div class="document watchlists">
    <h1 class="unseen">{t("Watchlists")}</h1>
    {damaged && <p class="notice" role="alert">{fill(t("Some of the stored watchlists cannot be read. Your next change copies the original to {0} in the browser's storage."), damagedKey)}</p>}
    <div class="bar">
      <Tabs label={t("Watchlists")} value={current.name} change={choose} options={lists.map(l => [l.name, `${listTitle(l)} (${l.subjects.length})`])} />
      <Popover label={t("New list")} name={t("New list")}>{close => <NameForm first="" save={name => { close(); createList(name) }} />}</Popover>
      <Popover label={t("Rename")} name={t("Rename")}>{close => <NameForm first={listTitle(current)} save={name => { close(); renameList(name) }} />}</Popover>
      <button type="button" onClick={() => setDeleting(true)}>{t("Delete")}</button>
      <Search id="additions" label={t("Add by name or code")} pick={subject => setListed(subject, true)} />
    </div>
    {deleting && <Confirm verb={t("Delete")} action={async () => deleteList()} close={() => setDeleting(false)}><p>{fill(t("Delete the list {0}?"), listTitle(current))}</p></Confirm>}
    <Trouble error={error} />
    {current.subjects.length === 0 ? <p class="card dim" data-figure="empty-list">{t("This list is empty. Add a subject above, or press its star in the screener or on its page.")}</p>
      : value && <Members key={current.name} subjects={current.subjects} catalog={catalog} opening={value.opening} theme={theme} />}
  </div>
}

function NameForm({ first, save }: { first: string; save: (name: string) => void }) {
  const [typed, setTyped] = useState(first), name = typed.trim()
  const taken = useLists().lists.some(l => listTitle(l) === name) && name !== first
  return <form class="editor" onSubmit={event => { event.preventDefault(); save(name) }}>
    <div class="bar">
      <input data-first name="list" value={typed} maxLength={40} autocomplete="off" aria-label={t("Name")} aria-invalid={taken} onInput={e => setTyped(e.currentTarget.value)} />
      <button class="main" disabled={!name || taken}>{t("Save")}</button>
    </div>
    {taken && <span class="bad" role="alert">{t("A list has this name already.")}</span>}
  </form>
}

// Members shows each subject once: in the first table of prices that has it, or else with the opening columns of the first table.
function Members({ subjects, catalog, opening, theme }: { subjects: string[]; catalog: Table[]; opening: Query | null; theme: string }) {
  const [sorts, setSorts] = useState<Record<number, Partial<Query>>>({})
  const markets = marketsOf(catalog), overview = opening && { ...opening, topic: "", among: "", fresh: "", subjects: subjects.join(), limit: String(subjects.length) }
  const queries = [...markets.map(m => quotesOf(m, subjects)), ...overview ? [overview] : []].map((q, i) => complete({ ...q, sort: "name asc", ...sorts[i] }, null))
  const live = useLive(queries)
  const { answers, current, state, stale, error } = live
  const [revision, setRevision] = useState(0)
  useRefresh(answers, live, () => setRevision(n => n + 1))
  const rest = new Set(subjects)
  const tables = answers.map((answer, i) => {
    const rows = answer.rows.filter(row => rest.delete(row.subject)), market = markets.at(i)
    const fields = market && quoteFields(market, Math.min(...rows.map(row => Number(row.data[market.close.id]) || Infinity)))
    return rows.length > 0 && <Result key={i} answer={{ ...answer, rows }} move={sort => setSorts({ ...sorts, [i]: sort })} theme={theme} catalog={catalog} fields={fields} revision={revision} keepOrder unranked />
  })
  return <>
    <Trouble error={error} />
    {tables}
    {(current || error) && [...rest].map(subject => <Absent key={subject} subject={subject} />)}
    {overview && <div class="bar dim"><LiveState state={state} stale={stale} /><span>{t("Kept in this browser")}</span><a class="right" href={toHash({ ...overview, live: "yes" }, "screener")}>{t("Open in the screener")}</a></div>}
  </>
}

// Absent is a subject without a row. It stays in the list, because it may be imported again.
function Absent({ subject }: { subject: string }) {
  const { value, error, busy } = useLoaded(signal => resolve(subject, signal), [])
  useEffect(() => { // The list follows a change of key.
    if (value && value.subject !== subject) replaceListed(subject, value.subject)
  }, [value])
  return <div class="bar" data-absent={subject}>
    <Star subject={subject} />
    {value ? <span><a href={subjectLink(subject, "")}>{value.name || subject}</a> {t("has no price")}</span> : busy || error ? subject : <span class="warn">{t("There is no subject")} “{subject}”</span>}
    <Trouble error={error} />
  </div>
}
