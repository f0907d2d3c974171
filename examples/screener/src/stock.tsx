// A stock's page: its quote, chart, figures, statements and peers.
import type { LivePage } from "kamaitachi"
import { Chart } from "./chart.js"
import { useHistory, useWatch } from "./cluster.js"
import { amount, columns, currencyOf, day, optional, price, select, type ColumnID } from "./columns.js"
import { Problem } from "./status.js"
import { Change, currentKey, Price, Star, Table, useCurrentKeys } from "./table.js"

const quarters = 8, maxPeers = 6
const peerColumns: ColumnID[] = ["market_cap_usd", "pe", "revenue_growth"]
const items = [
  { id: "revenue_q", title: "Revenue", format: amount },
  { id: "net_income_q", title: "Net income", format: amount },
  { id: "eps_q", title: "EPS", format: price },
  { id: "equity", title: "Equity", format: amount },
  { id: "assets", title: "Assets", format: amount },
]

function Statements({ page }: { page: LivePage }) {
  const [row] = page.data
  const { reports, problem } = useHistory("statements", page, quarters, [row.data.eps_ttm, row.data.revenue_growth])
  return <section id="statements">
    <h2>Statements <small>restated and split-adjusted</small></h2>
    <div class="scroll">
      <table>
        <thead><tr><th>Quarter to</th>{items.map(item => <th>{item.title}</th>)}</tr></thead>
        <tbody>
          {reports?.map(({ report_date, values }) => <tr key={report_date}>
            <td data-column="report_date">{day(report_date)}</td>
            {items.map(({ id, format }) => <td data-column={id}>{format(values[id], currencyOf(row))}</td>)}
          </tr>)}
        </tbody>
      </table>
    </div>
    {reports?.length === 0 && <p>No statements yet.</p>}
    <Problem text={problem} />
  </section>
}

function Peers({ subject, sector }: { subject: string; sector: string }) {
  const { page, pending, problem } = useWatch({ saved: "screener", filters: [{ column: "sector", in: [sector] }], select: select(peerColumns), limit: maxPeers + 1 })
  return <section id="peers">
    <h2>Peers <small>the largest in {sector}</small></h2>
    <Table rows={page?.data.filter(row => row.subject.subject !== subject).slice(0, maxPeers)} pending={pending} shown={peerColumns} />
    <Problem text={problem} />
  </section>
}

export function Stock({ subject: bookmarked }: { subject: string }) {
  const { page, problem } = useWatch({ saved: "stock", universe: { subjects: [bookmarked] } }), row = page?.data[0]
  const subject = currentKey(page, bookmarked)
  useCurrentKeys(page)
  if (!row) return <><h1>{subject}</h1><Problem text={page ? "There is no data for this ticker. It may have been removed." : problem} /></>
  return <>
    <div class="bar" id="quote">
      <h1>{row.subject.name} <Star subject={subject} /><small>{subject} · {currencyOf(row)}</small></h1>
      <div class="bar"><div><Price row={row} /></div><Change row={row} /></div>
    </div>
    <div class="pair wide">
      <Chart page={page} />
      <section id="figures">
        <h2>Key figures</h2>
        <dl>{optional.map(id => <div><dt>{columns[id].title}</dt><dd data-column={id}>{columns[id].format(row.data[id])}</dd></div>)}</dl>
      </section>
    </div>
    <Statements page={page} />
    {row.data.sector && <Peers subject={subject} sector={String(row.data.sector)} />}
  </>
}
