// Compares what a page shows with the views of expected.sql. It parses the texts, and shares no code with the page.
import assert from "node:assert/strict"
import { eventually, sql } from "./deployment.mjs"

export const rows = query => JSON.parse(sql(`SELECT coalesce(json_agg(r), '[]') FROM (${query}) AS r`))

const symbols = { USD: "$", EUR: "€", CNY: "CN¥" }, scales = { "": 1, "%": 0.01, K: 1e3, M: 1e6, B: 1e9, T: 1e12 }
const inOwnCurrency = ["close", "revenue_q", "net_income_q", "eps_q", "equity", "assets"]

/** Returns whether a text is a row's value, to its last digit and in the right currency. */
export function denotes(text, column, row) {
  const value = column === "return_1d" && row.status !== "listed" ? row.status : row[column]
  if (value === null) return text === "–"
  if (/^\d{4}-\d\d-\d\d$/.test(value)) return Date.parse(`${text} UTC`) === Date.parse(value)
  const parts = /^([+-]?)(\D*)(\d+\.(\d+))(.?)$/.exec(text.replaceAll(",", ""))
  if (typeof value !== "number" || !parts) return text === value
  const [, sign, symbol, digits, decimals, scale] = parts
  return symbol === (inOwnCurrency.includes(column) ? symbols[row.currency] : column.endsWith("_usd") ? "$" : "")
    && Math.abs(Number(sign + digits) - value / scales[scale]) <= 0.55 * 10 ** -decimals.length
}

/** Waits until the elements are the expected rows, in every column that they show. */
export const matches = (locator, expected) => eventually(async () => {
  const shown = await locator.evaluateAll(all => all.map(row => [...row.querySelectorAll("[data-column]")].map(cell => [cell.dataset.column, cell.textContent])))
  assert.equal(shown.length, expected.length, `rows of ${locator}`)
  for (const [i, cells] of shown.entries()) {
    assert.ok(cells.length > 0)
    for (const [column, text] of cells) assert.ok(denotes(text, column, expected[i]), `${locator} shows ${column} = ${text} for ${JSON.stringify(expected[i])}`)
  }
})
