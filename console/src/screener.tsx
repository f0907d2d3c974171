// The screener: filters as chips or text, a result that follows every change, and its backtest.
import { Fragment, h } from "preact"
import { useEffect, useRef, useState } from "preact/hooks"
import { useAnswer } from "./answer.ts"
import { isOutage } from "./api.js"
import { Backtest, testFromHash, type Test } from "./backtest.tsx"
import { useCheck } from "./check.js"
import { Chips } from "./chips.tsx"
import { Counts, useRecount } from "./counts.tsx"
import { tablesRead } from "./dates.ts"
import { useDefinitions } from "./definitions.ts"
import { ScreenExport } from "./export.tsx"
import { display, indicatorsOf, isCalled, know, offered, readable, tableOf, type Scope } from "./fields.ts"
import { Exceptions, Expressions, Input } from "./form.jsx"
import { useAction, useLoaded } from "./hooks.ts"
import { fedTables, liveNotices, useLive, type Live } from "./live.ts"
import { stateName } from "./marks.tsx"
import { Remedies } from "./notices.tsx"
import { firstOpening, openingOf, topicsOf } from "./opening.ts"
import { Choice, Tabs, Trouble } from "./parts.jsx"
import { ColumnPicker } from "./picker.tsx"
import { Popover } from "./popover.tsx"
import { Presets } from "./presets.tsx"
import { marketsOf, pricesFirst } from "./prices.ts"
import { complete, empty, fromHash, maxRows, toHash } from "./query.js"
import { useRefresh } from "./refresh.ts"
import { Result } from "./result.tsx"
import { ListChoice } from "./star.tsx"
import type { Answer, Change, Known, PageProps, Query, User } from "./types.ts"
import { Welcome } from "./welcome.tsx"
import { fill, t } from "./words.js"

const typingPause = 300 // ms without a key before a typed screen runs

// left is the link of the screen that a user last had open, for a return from another page.
let left: { user: User; hash: string } | null = null

export function Screener({ user, theme, hash }: PageProps) {
  const link = hash.includes("?") ? hash : left?.user === user ? left.hash : ""
  const { value, error, reload } = useLoaded(async signal => {
    const [known, fed] = await Promise.all([know(user, signal), fedTables(signal)])
    return { known, fed, q: known.empty ? null : link ? { ...fromHash(link) as Query, kind: "screen" } : await firstOpening(pricesFirst(known.catalog), known) }
  }, [])
  if (!value) return <Trouble error={error} />
  if (!value.q) return <Welcome user={user} filled={reload} />
  return <Workspace first={value.q} link={link} known={value.known} fed={value.fed} user={user} theme={theme} />
}

interface Props {
  first: Query
  link: string
  known: Known
  fed: string[] // the tables that feeds write to
  user: User
  theme: string
}

const isPast = (q: Query) => !!(q.at || q.known)

function Workspace({ first, link, fed, user, theme, ...props }: Props) {
  const given = new URLSearchParams(link.split("?")[1])
  const { catalog, reload } = useDefinitions(props.known.catalog, user), known = { ...props.known, catalog }
  const [q, setQ] = useState(first)
  const [asked, setAsked] = useState(first) // q, after a pause in typing
  const [tab, setTab] = useState(given.get("tab") === "backtest" ? "backtest" : "results")
  const [test, setTest] = useState<Test>(() => testFromHash(given))
  // While the switch is neither "yes" nor "no", a screen is live if it reads a table that has a feed.
  const [switched, setSwitched] = useState(link ? given.get("live") : marketsOf(tablesRead(first, known.catalog)).length > 0 ? "yes" : null)
  const isFed = tablesRead(asked, known.catalog).some(table => fed.some(ref => isCalled(table, ref)))
  const live = !isPast(q) && !isPast(asked) && (switched === null ? isFed : switched !== "no")
  const [written, setWritten] = useState(false)
  const [revision, setRevision] = useState(0)
  const { act, error } = useAction(), typing = useRef<ReturnType<typeof setTimeout> | undefined>(undefined)
  const open = (next: Query, pause = 0) => {
    setQ(next)
    if (isPast(next) && switched !== "no") setSwitched(null)
    clearTimeout(typing.current)
    if (pause) typing.current = setTimeout(() => setAsked(next), pause)
    else setAsked(next)
  }
  const change: Change = part => open({ ...q, ...part })
  const hash = toHash({ ...q, ...live && { live: "yes" }, ...switched === "no" && { live: "no" }, ...tab === "backtest" && { tab, ...test } }, "screener")
  // An edit replaces the entry in the browser's history. Another screen gets an entry of its own, so that Back returns to the user's work.
  const isAnother = useRef(false)
  useEffect(() => {
    left = { user, hash }
    if (!location.hash.startsWith("#/") || location.hash.startsWith("#/screener")) history[isAnother.current ? "pushState" : "replaceState"](null, "", hash)
    isAnother.current = false
  }, [hash])
  const openAnother = (next: Query) => {
    isAnother.current ||= toHash(next) !== toHash(q)
    open(next)
  }
  // An overview that was not edited is chosen anew for another topic, whose subjects may have other indicators.
  const lastOverview = useRef(link ? null : first)
  const overview = (table: string, topic = "") => act(async () => {
    lastOverview.current = await openingOf(table, known, topic) ?? { ...empty, kind: "screen", table, topic }
    openAnother(lastOverview.current)
  })
  const chooseTopic = (topic: string) => q === lastOverview.current ? overview(q.table, topic) : change({ topic, subjects: "" })
  const scope = { q, catalog: known.catalog }
  const tabs = <Tabs label={t("View")} value={tab} change={setTab} options={[["results", t("Results")], ["backtest", t("Backtest")]]} />
  const goLive = (on: boolean) => {
    if (on) change({ at: "", known: "" })
    setSwitched(on ? "yes" : "no")
  }
  return <div class="screener">
    <h1 class="unseen">{t("Screener")}</h1>
    <div class="bar top">
      <Universe q={q} known={known} table={overview} topic={chooseTopic} />
      <Presets scope={scope} user={user} open={openAnother} overview={() => overview(q.table, q.topic)} saved={reload} />
    </div>
    <div class="bar filters">
      <Chips scope={scope} tags={known.tags} change={change} revision={revision} />
      <button type="button" class="link" aria-expanded={written} onClick={() => setWritten(!written)}>{written ? t("Hide text") : t("Edit as text")}</button>
    </div>
    {written && <TextForm scope={scope} change={part => open({ ...q, ...part }, typingPause)} />}
    <Trouble error={error} />
    {tab === "results" ? <Results scope={scope} asked={asked} tags={known.tags} change={change} live={live} goLive={goLive} theme={theme} tabs={tabs} hash={hash}
      revision={revision} refresh={() => setRevision(n => n + 1)} />
      : <><div class="bar">{tabs}</div><Backtest q={asked} change={change} catalog={known.catalog} test={test} setTest={setTest} theme={theme} hash={hash} /></>}
  </div>
}

function Universe({ q, known, table, topic }: { q: Query; known: Known; table: (ref: string) => void; topic: (name: string) => void }) {
  const topics = useLoaded(() => topicsOf(q.table, known), [q.table]).value ?? [], current = tableOf(q.table, known.catalog)
  const refs = offered(readable(known.catalog), current).filter(c => c === current || indicatorsOf(c).length > 0).map(c => c.name)
  const listed = topics.some(v => v.value === q.topic) || !q.topic ? [] : [[q.topic, q.topic]]
  return <div class="universe">
    {refs.length > 1 && <Choice aria-label={t("Table")} value={current.name} change={table} options={refs.map(ref => [ref, ref])} />}
    <Choice aria-label={t("Topic")} value={q.topic} change={topic} options={[["", t("all subjects")], ...listed, ...topics.map(v => [v.value, `${v.value} (${display(v.subjects)})`])]} />
  </div>
}

function TextForm({ scope: { q, catalog }, change }: { scope: Scope; change: Change }) {
  const fault = useCheck(q), shared = { q, change, fault }
  return <div class="text-form">
    <Expressions {...shared} example={indicatorsOf(tableOf(q.table, catalog))[0]?.id} />
    <div class="settings">
      <Input {...shared} name="Only among" field="among" spellcheck={false} placeholder={t("all subjects")} />
      {q.params && <Input {...shared} name="Parameters" field="params" spellcheck={false} />}
      <Input {...shared} name="Maximum age" field="fresh" placeholder={t("automatic")} />
      <Input {...shared} name="Report type" field="type" placeholder={t("any")} />
      <Input {...shared} name="Reports up to" field="at" type="date" />
      <Input {...shared} name="Known at" field="known" type="date" />
      <Exceptions q={q} change={change} />
      <Input {...shared} name="Rows" field="limit" type="number" min={1} max={maxRows} />
    </div>
  </div>
}

interface ResultsProps {
  scope: Scope
  asked: Query
  tags: string[]
  change: Change
  live: boolean
  goLive: (on: boolean) => void
  theme: string
  tabs: h.JSX.Element
  hash: string
  // The revision counts the calls of refresh, each of which reloads the sparklines and the histograms of the chips.
  revision: number
  refresh: () => void
}

function Results({ scope, asked, tags, change, live, goLive, theme, tabs, hash, revision, refresh }: ResultsProps) {
  const query: Query = complete(asked, null), { answer, run } = useAnswer(), watched = useLive(live ? [query] : [])
  useEffect(() => { run(query) }, [toHash(query), live, scope.catalog])
  useRecount(answer, live && watched.current && !watched.error ? watched.answers[0] : undefined, () => { run(query) })
  // The last good table stays until the next one arrives. It is dimmed while the screen has an error.
  const good = useRef<Answer | null>(null), isWatched = live && watched.current
  if (isWatched) good.current = { ...watched.answers[0], unknown: answer?.unknown, notices: liveNotices(answer?.notices, watched.stale) }
  else if (answer && !answer.error && toHash(answer.q) === toHash(query)) good.current = answer
  const shown = good.current
  // A watch shows an outage by its own state, and is back before the read that only adds the notices.
  const error = isWatched && isOutage(answer?.error) ? undefined : answer?.error
  useRefresh(shown ? [shown] : [], watched, refresh)
  const cut = !!shown && shown.rows.length >= Number(shown.q.limit || 10) && shown.rows.length < (shown.total ?? 0)
  return <section class="answer">
    <div class="bar">
      {tabs}
      {shown && <Counts of={shown} outdated={!!error} />}
      <span class="right">
        <LiveSwitch on={live} live={watched} change={goLive} />
        <ListChoice />
        <ColumnPicker scope={scope} tags={tags} change={change} />
        <Popover label={t("Export")} name={t("Export")} kind="menu">{() => <ScreenExport q={query} catalog={scope.catalog} hash={hash} cut={cut} />}</Popover>
      </span>
    </div>
    <Trouble error={error ?? watched.error} />
    <Remedies error={error} scope={scope} change={change} />
    {shown && <div class={error ? "answer outdated" : "answer"} inert={!!error}>
      <Result answer={shown} asked={asked} move={change} theme={theme} catalog={scope.catalog} revision={live ? revision : undefined} keepOrder />
    </div>}
    {cut && <div class="bar dim">{shown.rows.length === 1 ? t("The first row") : fill(t("The first {0} rows"), display(shown.rows.length))}
      {shown.rows.length < maxRows && <button type="button" onClick={() => change({ limit: String(Math.min(maxRows, 10 * shown.rows.length)) })}>{t("More rows")}</button>}</div>}
  </section>
}

const LiveSwitch = ({ on, live, change }: { on: boolean; live: Live; change: (on: boolean) => void }) =>
  <label class="switch" data-live={live.state} aria-live="polite" title={live.stale?.message ?? t("Update the result as data is written")}>
    <input type="checkbox" role="switch" checked={on} onChange={e => change(e.currentTarget.checked)} />
    {stateName(live)}
  </label>
