// A list of stocks. Price and change come first, so that a phone shows them without scrolling.
import type { LivePage, Row } from "kamaitachi"
import type { ComponentChildren } from "preact"
import { useEffect } from "preact/hooks"
import { change, columns, currencyOf, day, price, traded, type ColumnID } from "./columns.js"
import { persistent, toggled } from "./store.js"

export interface Sort { of: ColumnID; order: "asc" | "desc" }

export const maxWatched = 100
export const watched = persistent<string[]>(localStorage, "watchlist", [])
export const linkTo = (subject: string) => `#stock?${new URLSearchParams({ subject })}`

/** Returns the key of the row that a listed key has found. They differ after a change of ticker. */
export const currentKey = (page: LivePage | undefined, key: string) => new Map(Object.entries(page?.renamed ?? {})).get(key) ?? key

/** Replaces the former tickers in the stored watchlist, before another company can take them. */
export function useCurrentKeys(page: LivePage | undefined) {
  useEffect(() => {
    const stored = watched.get(), current = stored.map(key => currentKey(page, key))
    if (current.some((key, i) => key !== stored[i])) watched.set([...new Set(current)])
  }, [page?.renamed])
}

export function Star({ subject }: { subject: string }) {
  const list = watched.use(), on = list.includes(subject), full = !on && list.length >= maxWatched
  return <button class="star" aria-label={`Watch ${subject}`} aria-pressed={on} disabled={full} title={full ? "The watchlist is full" : undefined}
    onClick={() => watched.set(toggled(watched.get(), subject))}>{on ? "★" : "☆"}</button>
}

/** A price has its date, because a stock keeps its last price during a halt or a holiday. */
export const Price = ({ row }: { row: Row }) =>
  <><span data-column="close">{price(traded(row.data.close), currencyOf(row))}</span><small data-column="report_date">{day(row.data.report_date)}</small></>

/** The last move of a stock that no longer trades is not today's change. */
export function Change({ row: { subject: { status }, data: { return_1d } } }: { row: Row }) {
  const trades = status === "listed", direction = ["down", "", "up"][1 + Math.sign(Number(return_1d))]
  return <span data-column="return_1d" class={`badge ${trades ? direction : "delayed"}`}>{trades ? change(return_1d) : status}</span>
}

interface Props { rows?: Row[]; pending: boolean; shown?: ColumnID[]; sort?: Sort; onSort?(sort: Sort): void; children?: ComponentChildren }

export function Table({ rows = [], pending, shown = [], sort, onSort, children }: Props) {
  function heading(of: ColumnID) {
    const { title, kind } = columns[of], order = sort?.of === of ? sort.order : undefined
    const next = (order ? order === "asc" : kind === "number") ? "desc" : "asc"
    return <th key={of} aria-sort={order && `${order}ending`}>{onSort ? <button onClick={() => onSort({ of, order: next })}>{title}</button> : title}</th>
  }
  return <div class="scroll">
    <table class="stocks" aria-busy={pending}>
      <thead><tr><th aria-label="Watch" />{heading("name")}<th>Price</th>{heading("return_1d")}{shown.map(heading)}</tr></thead>
      <tbody>
        {rows.map(row => <tr key={row.subject.subject}>
          <td><Star subject={row.subject.subject} /></td>
          <td><a href={linkTo(row.subject.subject)} data-column="name">{row.subject.name}</a><small data-column="key">{row.subject.subject}</small></td>
          <td><Price row={row} /></td>
          <td><Change row={row} /></td>
          {shown.map(id => <td key={id} data-column={id}>{columns[id].format(row.data[id])}</td>)}
        </tr>)}
        {children}
      </tbody>
    </table>
  </div>
}
