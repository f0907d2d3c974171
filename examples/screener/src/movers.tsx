// The largest moves of each exchange's latest trading day.
import { useWatch } from "./cluster.js"
import { exchanges, select } from "./columns.js"
import { Problem } from "./status.js"
import { persistent } from "./store.js"
import { Table } from "./table.js"

const leastMove = 0.00005 // anything less is shown as 0.00%
const sides = {
  gainers: { title: "Gainers", bound: { min: leastMove }, order: "desc" },
  losers: { title: "Losers", bound: { max: -leastMove }, order: "asc" },
} as const

const savedExchange = persistent(sessionStorage, "exchange", "")

function Side({ id, exchange }: { id: keyof typeof sides; exchange: string }) {
  const { title, bound, order } = sides[id]
  const filters = [{ column: "return_1d", ...bound }, ...exchange ? [{ column: "exchange", in: [exchange] }] : []]
  const { page, pending, problem } = useWatch({ saved: "movers", select: select(), filters, sort: [{ of: "return_1d", order }], limit: 10 })
  return <section id={id}>
    <h2>{title}</h2>
    <Table rows={page?.data} pending={pending} />
    {page?.total === 0 && <p>No {id} so far.</p>}
    <Problem text={problem} />
  </section>
}

export function Movers() {
  const exchange = savedExchange.use()
  return <>
    <div class="bar">
      <h1>Movers</h1>
      <div class="chips">
        {Object.entries({ "": "All", ...exchanges }).map(([id, title]) => <button aria-pressed={id === exchange} onClick={() => savedExchange.set(id)}>{title}</button>)}
      </div>
    </div>
    {/* The key discards the rows of the previous exchange at once. */}
    <div class="pair" key={exchange}><Side id="gainers" exchange={exchange} /><Side id="losers" exchange={exchange} /></div>
  </>
}
