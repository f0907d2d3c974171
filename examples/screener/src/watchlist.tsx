// The customer's own list. All customers send the same query, so a node evaluates it once for all their lists.
import { useWatch } from "./cluster.js"
import { select, type ColumnID } from "./columns.js"
import { Problem } from "./status.js"
import { currentKey, maxWatched, Star, Table, useCurrentKeys, watched } from "./table.js"

const shown: ColumnID[] = ["market_cap_usd", "pe", "next_earnings"]

export function Watchlist() {
  const subjects = watched.use()
  const { page, pending, problem } = useWatch({ saved: "stock", select: select(shown), universe: { subjects }, limit: maxWatched })
  useCurrentKeys(page)
  // The cluster leaves out a key that was removed, or has no price yet. The customer must still see it, and be able to remove it.
  const absent = pending ? [] : subjects.filter(key => !page?.data.some(row => row.subject.subject === currentKey(page, key)))
  return <>
    <div class="bar"><h1>Watchlist</h1><small>Kept in this browser</small></div>
    <section id="watchlist">
      <Table rows={page?.data} pending={pending} shown={shown}>
        {absent.map(key => <tr key={key} class="absent">
          <td><Star subject={key} /></td>
          <td data-column="key">{key}</td>
          <td colSpan={2}>No data<small>Removed?</small></td>
          <td colSpan={shown.length} />
        </tr>)}
      </Table>
      {subjects.length === 0 && <p>Press ☆ beside a stock to add it.</p>}
      <Problem text={problem} />
    </section>
  </>
}
