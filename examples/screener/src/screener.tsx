// One saved screen, with the filters, columns and order that the customer chooses.
import type { Schemas, Screen } from "kamaitachi"
import { useEffect, useLayoutEffect, useState } from "preact/hooks"
import { client, explain, useWatch } from "./cluster.js"
import { columnIDs, columns, optional, select, type ColumnID } from "./columns.js"
import { Filter, filtersOf, type Draft } from "./filters.js"
import { Problem, useStatus } from "./status.js"
import { persistent, toggled } from "./store.js"
import { Table, type Sort } from "./table.js"
import { useRemembered } from "./visits.js"

const pageSize = 25, typingPause = 250 // milliseconds
const delayCodes = ["node_behind", "feed_stopped", "data_late"]

const savedDrafts = persistent<Draft[]>(sessionStorage, "filters", [{ column: "name" }, { column: "pe" }])
const savedColumns = persistent<ColumnID[]>(localStorage, "columns", ["market_cap_usd", "pe", "revenue_growth", "sector"])
const savedSort = persistent<Sort>(sessionStorage, "sort", { of: "market_cap_usd", order: "desc" })

/** Returns a value once it has stopped changing, so that typing opens one watch. */
function useSettled<T>(value: T): T {
  const [settled, setSettled] = useState(value)
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), typingPause)
    return () => clearTimeout(timer)
  }, [value])
  return settled
}

/** The pages beyond the live page. A cursor reads the first page again too, so that all rows are of one moment. */
function useMorePages(screen: Screen) {
  const request = JSON.stringify(screen)
  const [state, setState] = useRemembered<{ request?: string; paused?: Schemas["ScreenResponse"]; busy?: boolean; problem?: string }>("pages", {})
  const resume = () => setState({})
  // Another request discards the pages. A return by Back keeps them, but not the wait for a page that was under way.
  useLayoutEffect(() => setState(old => old.request === request ? { ...old, busy: false } : {}), [request])
  useStatus({ hasData: !!state.paused, paused: !!state.paused })

  async function more() {
    let { paused } = state, problem: string | undefined
    const waiting = { request, paused, busy: true }
    setState(waiting)
    try {
      do {
        const page = await client.screen({ ...screen, cursor: paused?.next ?? true })
        paused = { ...page, data: [...paused?.data ?? [], ...page.data] }
      } while (paused.next && paused.data.length <= pageSize)
      if (paused.notices?.some(notice => delayCodes.includes(notice.code))) problem = "The data was delayed when these results were read."
    } catch (error) {
      problem = explain(error)
    }
    setState(current => current === waiting ? { request, paused, problem } : current) // the customer may have moved on
  }
  return { ...state, more, resume }
}

function Results({ drafts }: { drafts: Draft[] }) {
  const shown = savedColumns.use().filter(id => id in columns) // a browser may have kept a column that is no longer offered
  const sort = savedSort.use()
  const screen: Screen = { saved: "screener", filters: drafts.flatMap(filtersOf), select: select(shown), sort: [sort], limit: pageSize }
  const live = useWatch(screen), { paused, busy, problem, more, resume } = useMorePages(screen), page = paused ?? live.page
  return <section id="results">
    <h2>Results <small>{page && `${page.data.length} of ${page.total}`}</small></h2>
    <details>
      <summary>Columns</summary>
      <div class="chips">
        {optional.map(id => <button aria-pressed={shown.includes(id)} onClick={() => savedColumns.set(toggled(shown, id))}>{columns[id].title}</button>)}
      </div>
    </details>
    <Table rows={page?.data} pending={!paused && live.pending} shown={shown} sort={sort} onSort={savedSort.set} />
    {page?.total === 0 && <p>No stock passes these filters.</p>}
    <Problem text={problem ?? live.problem} />
    <p class="chips">
      {page && page.data.length < page.total && <button disabled={busy} onClick={more}>Show more</button>}
      {paused && <><button onClick={resume}>Resume</button>Paused, so that no row repeats or goes missing.</>}
    </p>
  </section>
}

export function Screener() {
  const drafts = savedDrafts.use(), unused = columnIDs.filter(id => !drafts.some(draft => draft.column === id))
  return <>
    <div class="bar">
      <h1>Screener</h1>
      <select aria-label="Add a filter" value="" onChange={event => savedDrafts.set([...drafts, { column: event.currentTarget.value as ColumnID }])}>
        <option value="">+ Add a filter</option>
        {unused.map(id => <option key={id} value={id}>{columns[id].title}</option>)}
      </select>
    </div>
    <div class="filters">
      {drafts.map(draft => <Filter key={draft.column} draft={draft} onRemove={() => savedDrafts.set(toggled(drafts, draft))}
        onChange={changed => savedDrafts.set(drafts.map(other => other === draft ? changed : other))} />)}
    </div>
    <Results drafts={useSettled(drafts)} />
  </>
}
