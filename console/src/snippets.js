// The same query for other programs. JSON texts are texts of Go and Python too.
import { nativeAddress, usersAreAsked } from "./api.js"
import { paramsText } from "./params.ts"
import { allRows, columnsOf, expressionsOf, freshOf, hindsight, keysOf, maxRows, requestOf } from "./query.js"
import { flagsOf, quoted, toText } from "./text.js"

const quote = text => JSON.stringify(text)
const list = text => text.split(",").map(s => s.trim()).filter(Boolean)

export const languages = [["curl", "curl"], ["cli", "CLI"], ["python", "Python"], ["go", "Go"]]

// snippet writes a query in a language, with only the parameters that its request uses.
// If it is long, its result needs several responses. The command line and Python fetch those by themselves.
export const snippet = (language, q, long) => ({ curl, cli, python, go })[language]({ ...q, params: paramsText(requestOf(q).body.params) }, long)

function curl(q, long) {
  const { path, body } = requestOf(q)
  const who = usersAreAsked ? ` \\\n  -H "Authorization: Bearer $KAMAITACHI_TOKEN"` : ""
  const command = `curl ${quoted(new URL("../" + path, location.href.split("#")[0]).href)}${who} \\\n `
  if (!long) return `${command} -d ${quoted(JSON.stringify(body))}`
  // Pages of NDJSON can follow each other, and have the next cursor in a header.
  const unfinished = `${JSON.stringify({ ...body, limit: maxRows }).slice(0, -1)},"cursor":`
  return `headers=$(mktemp) cursor=true
while [ -n "$cursor" ] && ${command} -fsS -D "$headers" -H 'Accept: application/x-ndjson' -d ${quoted(unfinished)}"$cursor}"
do cursor=$(sed -n 's/^[Kk]amaitachi-[Nn]ext: \\([[:graph:]]*\\).*/"\\1"/p' "$headers")
done
rm "$headers"
[ -z "$cursor" ]`
}

const cli = q => `kamaitachi ${toText(q, nativeAddress)}`

function python(q) {
  const names = { "known-at": "known_at", "report-type": "report_types", "report-types": "report_types", from: "start", to: "end", kind: "tag" }
  const method = { ranking: "snapshot", period: "period", recent: "recent", selection: q.dated ? "select_period" : "snapshot", screen: "screen", groups: "groups" }[q.kind]
  const written = { limit: Number, params: v => v.replace(/"(?:[^"\\]|\\.)*"|true|false|null/g, word => ({ true: "True", false: "False", null: "None" })[word] ?? word), superseded: () => "True", adjusted: () => "True", match: v => v === "exact" ? "True" : "False" }
  const given = flagsOf(q).filter(([, , field]) => !["ids", "dated", "top", "per"].includes(field))
    .map(([flag, v, field]) => `${field === "match" ? "exact" : names[flag] || flag}=${(written[field] || quote)(v)}`)
  if (q.kind === "screen" && q.top) given.push(`top_per=(${quote(q.per)}, ${Number(q.top)})`)
  const first = { screen: q.where ? [quote(q.where)] : [], groups: q.where ? [`where=${quote(q.where)}`] : [] }[q.kind] || [quote(q.ids)]
  return `import kamaitachi\n\nclient = kamaitachi.Client(${nativeAddress ? quote(nativeAddress) : ""})\ntable = client.${method}(${[...first, ...given].join(", ")})\nprint(table)`
}

// instant writes a day of an input as its last second, or as its first one. The date of a saved screen may have a time of its own, in UTC.
const instant = (day, first) => {
  const [y, m, d, ...clock] = day.match(/\d+/g)?.map(Number) ?? []
  return `client.At(time.Date(${y}, ${m}, ${d}, ${clock.join(", ") || (first ? "0, 0, 0" : "23, 59, 59")}, 0, time.UTC))`
}

const texts = all => `[]string{${all.map(quote).join(", ")}}`

// group writes fields that lie in a struct of their own, if there are any.
function group(name, fields) {
  const given = fields.filter(([, v]) => v)
  return given.length ? [[name, `protocol.${name}{${given.map(([n, v]) => `${n}: ${v}`).join(", ")}}`]] : []
}

// fieldsOf returns the fields of the query's message in Go.
function fieldsOf(q) {
  const order = q.order === "asc" ? "protocol.Ascending" : "", limit = q.limit === allRows ? "protocol.All" : q.limit
  const universe = q.topic ? [["Topic", quote(q.topic)]] : q.subjects ? [["Subjects", texts(list(q.subjects))]] : []
  const known = q.known && q.known !== hindsight && instant(q.known), table = q.table && quote(q.table), at = ["Timestamp", q.at && instant(q.at)]
  const superseded = q.superseded && (q.kind === "period" || q.kind === "recent") ? "protocol.WithSuperseded" : ""
  const view = group("View", [["Table", table], ["IDs", texts(list(q.ids))], ["ReportTypes", q.type && texts(list(q.type))], ["KnownAt", known], ["With", superseded]])
  const ranking = group("Ranking", [["Field", q.field && quote(q.field)], ["Order", order], ["Limit", limit]])
  const range = group("Range", [["From", q.from && instant(q.from, true)], ["To", (q.kind === "period" || q.kind === "selection" && q.dated) && q.to && instant(q.to)]])
  const selection = group("Selection", [["Kind", quote(q.tag)], ["Topic", quote(q.topic)], ["Keyword", q.keyword && quote(q.keyword)], ["Match", q.match === "exact" && "protocol.MatchExact"]])
  const [columns, keys] = expressionsOf(q), fresh = ["Fresh", freshOf(q) && quote(q.fresh)]
  const screen = [["Table", table], ["Where", q.where && quote(q.where)],
    ["Columns", columns && `[]protocol.ScreenColumn{${columnsOf(columns).map(c => c.as ? `{As: ${quote(c.as)}, Of: ${quote(c.of)}}` : `{Of: ${quote(c.of)}}`).join(", ")}}`],
    ["Sort", keys && `[]protocol.ScreenKey{${keysOf(keys).map(k => `{Of: ${quote(k.of)}${k.order === "asc" ? ", Order: protocol.Ascending" : ""}}`).join(", ")}}`],
    ...universe, ["At", q.at && instant(q.at)], ["KnownAt", q.known === hindsight ? "protocol.At(protocol.MaxTime)" : known], ["Limit", limit],
    ["Params", q.params && quote(q.params)], ["Among", q.among && quote(q.among)], fresh, ["ReportTypes", q.type && texts(list(q.type))]]
  return {
    ranking: [...view, ...ranking, ...universe, at, ...range, fresh],
    period: [...view, ["Subjects", texts(list(q.subjects))], ...range, ["Adjusted", q.adjusted && "true"]],
    recent: [...view, ["Subjects", texts(list(q.subjects))], ["Limit", q.limit], ["Adjusted", q.adjusted && "true"]],
    selection: [...selection, ...view, ...ranking, ...(q.dated ? [] : [at]), ...range, fresh],
    screen: [...screen, ...group("TopPer", [["By", q.top && quote(q.per)], ["Limit", Number(q.top)]])],
    groups: [...group("Screen", screen), ["By", quote(q.by)]],
  }[q.kind].filter(([, v]) => v)
}

// Results in Go, and how they are shown.
const results = {
  screen: ["ScreenResult", "\tfor _, row := range r.Rows {\n\t\tfmt.Println(row.Subject, row.Name)\n\t}"],
  groups: ["GroupList", "\tfor i, name := range r.Names {\n\t\tfmt.Println(name, r.Columns[0].Numbers[i])\n\t}"],
}
const rows = ["Result", "\tfor row := range client.Rows(&r) {\n\t\tvalue, known := row.Value(0)\n\t\tfmt.Println(row.Subject().Key, value, known)\n\t}"]

function go(q, long) {
  const type = { ranking: "Snapshot", period: "Period", recent: "Recent", selection: q.dated ? "SelectPeriod" : "SelectSnapshot", screen: "Screen", groups: "Groups" }[q.kind]
  const body = fieldsOf(long ? { ...q, limit: "protocol.MaxLimit" } : q).map(([name, v]) => `\t\t${name}: ${v},\n`).join("")
  const [result, show] = results[q.kind] || rows
  const read = `${long ? "cursor, err = c.Page(context.Background(), q, cursor, &r)" : `err = c.${type}(context.Background(), q, &r)`}
\tif err != nil {
\t\tlog.Fatal(err)
\t}
${show}`
  return `package main

import (
\t"context"
\t"fmt"
\t"log"${body.includes("time.") ? '\n\t"time"' : ""}

\t"github.com/kamaitachi/kamaitachi/client"
\t"github.com/kamaitachi/kamaitachi/protocol"
)

func main() {
\tc, err := client.Open(client.Options{Addresses: []string{${nativeAddress ? quote(nativeAddress) : "client.DefaultAddress"}}})
\tif err != nil {
\t\tlog.Fatal(err)
\t}
\tdefer c.Close()
\tq := &protocol.${type}{
${body}\t}
\tvar r protocol.${result}
\t${long ? `for cursor, more := "", true; more; more = cursor != "" {\n\t\t${read.replaceAll("\n", "\n\t")}\n\t}` : read}
}`
}
