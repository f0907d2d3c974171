// A table of any length, of which only the rows in sight exist.
import { h } from "preact"
import { useEffect, useLayoutEffect, useReducer, useRef, useState } from "preact/hooks"
import { elementScroll, observeElementOffset, observeElementRect, Virtualizer } from "@tanstack/virtual-core"
import { text } from "./format.js"
import { t } from "./words.js"

function useVirtual(count, element, rowHeight) {
  const [, redraw] = useReducer(n => n + 1, 0)
  const options = {
    count, getScrollElement: () => element.current, estimateSize: () => rowHeight, overscan: 8,
    scrollToFn: elementScroll, observeElementRect, observeElementOffset, onChange: redraw,
  }
  const [virtual] = useState(() => new Virtualizer(options))
  virtual.setOptions(options)
  useLayoutEffect(() => virtual._didMount(), [])
  useLayoutEffect(() => virtual._willUpdate())
  return virtual
}

// characters returns the width of a text in that of digits; Chinese characters are twice as wide.
function characters(s) {
  let n = 0
  for (const c of s) n += c > "\u2e80" ? 2 : 1
  return n
}

const textOf = (column, row) => (column.text || text)(column.of(row))

// headingOf splits a title such as "Revenue, twelve months" into two lines.
const headingOf = column => /^(.+?)(?:, |，)(.+)$/.exec(column.id && !column.title.includes("(") ? column.title : "")?.slice(1) || [column.title, column.detail]

// widthOf returns the width of a column, by its title and a part of its rows. A long title wraps.
function widthOf(column, rows, narrow, number) {
  if (column.width) return column.width
  const [title, detail = ""] = headingOf(column)
  const words = title.split(" "), line = narrow && words.length === 2 ? Math.max(...words.map(characters)) : characters(title) // a phone gives each of two words a line
  let widest = Math.min(Math.max(line * (column.order ? 0.95 : 0.85), characters(detail) * 0.8), narrow ? 9.5 : title.includes(" ") ? 14 : 30) + (column.order ? 1.5 : 0)
  for (const row of rows.slice(0, 300)) widest = Math.max(widest, characters(textOf(column, row)))
  return Math.min(Math.max(widest, 3), narrow && !number ? 10 : 26) + (narrow ? 2 : 3) + (column.extra || 0)
}

function Header({ column, number }) {
  const [title, detail] = headingOf(column)
  const label = <span class="heading"><span>{title}</span>{detail && <small>{detail}</small>}</span>
  return <th scope="col" class={number ? "number" : ""} title={[...new Set([column.title, column.hint])].filter(Boolean).join("\n")} data-column={column.id} aria-sort={{ asc: "ascending", desc: "descending" }[column.order]}>
    {column.sort ? <button type="button" onClick={column.sort}>{label}</button> : label}
  </th>
}

// Table shows rows; result.tsx describes its columns. see is called with the rows that came to rest in sight and the index
// of the first, and again when revision changes. The table scrolls to the top when about changes.
export function Table({ columns, rows, chosen, name, see, revision, about, narrow }) {
  const element = useRef()
  const virtual = useVirtual(rows.length, element, narrow ? 44 : 30)
  useEffect(() => virtual.measure(), [narrow])
  useEffect(() => { element.current.scrollTop = 0 }, [about])
  const items = virtual.getVirtualItems()
  const above = items.length ? items[0].start : 0
  const below = items.length ? virtual.getTotalSize() - items[items.length - 1].end : 0
  const numeric = columns.map(c => c.number || rows.slice(0, 50).some(row => typeof c.of(row) === "number"))
  const widths = columns.map((c, i) => widthOf(c, rows, narrow, numeric[i]))
  const first = items[0]?.index, last = items[items.length - 1]?.index
  // Scrolling postpones see. New rows do not, because those of a live result may never rest.
  const look = useRef(), timer = useRef(0)
  look.current = () => {
    timer.current = 0
    if (first !== undefined) see(rows.slice(first, last + 1), first)
  }
  useEffect(() => () => { timer.current = clearTimeout(timer.current) }, [first, last])
  useEffect(() => { timer.current ||= setTimeout(() => look.current(), 100) }, [first, last, rows, revision])
  const gap = height => height > 0 && <tr class="gap" aria-hidden="true"><td colSpan={columns.length} style={{ height: `${height}px` }} /></tr>
  return <div class="rows" ref={element} tabIndex={0} role="region" aria-label={name}>
    <table aria-rowcount={rows.length + 1} style={{ minWidth: `${widths.reduce((a, b) => a + b, 0)}ch` }}>
      <colgroup>{widths.map((w, i) => <col key={i} style={{ width: `${w}ch` }} />)}</colgroup>
      <thead><tr aria-rowindex={1}>{columns.map((c, i) => <Header key={c.id || c.title} column={c} number={numeric[i]} />)}</tr></thead>
      <tbody>
        {gap(above)}
        {items.map(({ index }) => {
          const row = rows[index]
          return <tr key={row.subject && !row.report ? row.subject : index} data-row={index} aria-rowindex={index + 2} class={row === chosen ? "chosen" : row.ticks ? "updated" : ""}>
            {columns.map((c, i) => <Cell key={i} column={c} row={row} number={numeric[i]} />)}
          </tr>
        })}
        {gap(below)}
      </tbody>
    </table>
    {rows.length === 0 && <p class="dim">{t("No rows.")}</p>}
  </div>
}

function Cell({ column, row, number }) {
  const value = column.of(row), shown = textOf(column, row)
  const kinds = [number && "number", column.order && "sorted", column.id && value < 0 && "negative", column.id && shown === "" && "missing"].filter(Boolean)
  return <td class={kinds.join(" ")} title={typeof value === "number" ? String(value) : shown}>{column.cell ? column.cell(row) : shown}</td>
}
