// A query as the form has it, as the link of the page says it, and as the server is asked.
import { paramsOf, withUsedParams } from "./params.ts"

// Every field is a text; "" = not given. Groups have columns and sort keys of their own: functions of a group.
export const empty = {
  kind: "ranking", table: "", topic: "", subjects: "", tag: "", keyword: "", match: "", dated: "", ids: "", field: "", order: "desc", type: "", at: "", known: "",
  from: "", to: "", superseded: "", adjusted: "", where: "", columns: "", sort: "", by: "", figures: "", ranked: "", among: "", fresh: "", params: "", top: "", per: "", limit: "100",
}

// maxRows is the most rows that one response has, and allRows is the limit that asks for all rows.
export const maxRows = 10000, allRows = "-1"

export function fromHash(hash) {
  const given = new URLSearchParams(hash.split("?")[1] || "")
  const q = Object.fromEntries(Object.entries(empty).map(([name, usual]) => [name, given.get(name) ?? usual]))
  if (!Object.hasOwn(paths, q.kind)) q.kind = empty.kind
  if (!/^\d{0,5}$/.test(q.limit)) q.limit = empty.limit
  return q
}

export function toHash(q, page = "explorer") {
  const given = new URLSearchParams()
  for (const [name, value] of Object.entries(q)) if (name === "kind" ? page === "explorer" : value !== empty[name]) given.set(name, value)
  return `#/${page}?${given}`
}

// subjectLink returns the link of a subject's page.
export const subjectLink = (key, table) => `#/subject?${new URLSearchParams({ key, ...(table && { table }) })}`

// hasRanks reports whether the answer is one table in which each subject has a rank.
export const hasRanks = q => q.kind === "ranking" || q.kind === "screen" || q.kind === "selection" && !q.dated

// byExpressions reports whether the server computes the columns.
export const byExpressions = q => q.kind === "screen" || q.kind === "groups"

// split cuts a list at its commas, but not within brackets and quotes. Each part has the index of its first character.
export function split(text) {
  const parts = []
  let depth = 0, quote = "", start = 0
  const add = end => {
    const part = text.slice(start, end)
    if (part.trim()) parts.push({ text: part.trim(), start: start + part.length - part.trimStart().length })
  }
  for (let i = 0; i < text.length; i++) {
    const c = text[i]
    if (quote) quote = c === quote ? "" : quote
    else if (c === '"' || c === "`" || c === "'" && /[=(]/.test(text.slice(start, i))) quote = c
    else if (c === "(") depth++
    else if (c === ")") depth--
    else if (c === "," && depth <= 0) {
      add(i)
      start = i + 1
    }
  }
  add(text.length)
  return parts
}

// columnsOf reads "report_date, margin = net_profit / revenue". Each column has the index of its expression in the text.
export const columnsOf = text => split(text).map(part => {
  const named = /^([\p{L}_][\p{L}\p{N}_]*)\s*=(?!=)\s*/u.exec(part.text)
  return named ? { as: named[1], of: part.text.slice(named[0].length), start: part.start + named[0].length } : { of: part.text, start: part.start }
})

// columnsText is the inverse of columnsOf.
export const columnsText = columns => columns.map(c => c.as ? `${c.as} = ${c.of}` : c.of).join(", ")

// keysOf reads "margin desc, revenue asc".
export const keysOf = text => split(text).map(part => {
  const [, of, order] = /^(.*?)(?:\s+(asc|desc))?$/s.exec(part.text)
  return { of, order: order || "desc", start: part.start }
})

const paths = {
  ranking: "api/v2/snapshot", period: "api/v2/period", recent: "api/v2/recent",
  selection: "api/v2/selection/snapshot", screen: "api/v2/screen", groups: "api/v2/groups",
}

const given = body => Object.fromEntries(Object.entries(body).filter(([, v]) => v !== "" && v !== undefined && v.length !== 0))

const criterionOf = q => given({ id: q.tag, topic: q.topic, keyword: q.keyword, match: q.match })

// hindsight is the value of known with which a screen sees all declarations.
export const hindsight = "latest"

// knownDay returns the last day whose declarations a query sees, or "" if it sees all. Only a screen takes it from its date.
export const knownDay = q => q.known === hindsight ? "" : q.known || (byExpressions(q) ? q.at : "")

// hasUniverse reports whether a query is a ranking that leaves out overdue and delisted subjects by default.
export const hasUniverse = q => q.kind === "ranking" ? !!q.topic : q.kind === "selection" && !q.dated

// freshOf returns the option fresh of a query. A ranking has no spans.
export const freshOf = q => byExpressions(q) || hasUniverse(q) && q.fresh === "none" ? q.fresh : ""

// requestOf returns the path and body of a query.
export function requestOf(q) {
  const limit = Number(q.limit) || undefined
  const view = { ids: q.ids, report_type: q.type, known_at: knownDay(q), table: q.table }
  const ranking = { ...view, field: q.field, order: q.order, limit, fresh: freshOf(q) }
  const superseded = q.superseded ? true : undefined, adjusted = q.adjusted ? true : undefined
  const bodies = {
    ranking: () => ({ ...ranking, ...(q.topic ? { topic: q.topic } : { subjects: q.subjects }), timestamp: q.at, from: q.from }),
    period: () => ({ ...view, subjects: q.subjects, from: q.from, to: q.to, superseded, adjusted }),
    recent: () => ({ ...view, subjects: q.subjects, limit, superseded, adjusted }),
    selection: () => ({ selection: criterionOf(q), ...ranking, from: q.from, ...(q.dated ? { to: q.to } : { timestamp: q.at }) }),
    screen: () => screenOf(q),
    groups: () => withUsedParams({ ...screenOf(q), by: q.by, params: paramsOf(q.params) ?? "" }),
  }
  return { path: q.kind === "selection" && q.dated ? "api/v2/selection/period" : paths[q.kind], body: given(bodies[q.kind]()) }
}

// plain returns an expression that is a quoted name without its quotes.
export const plain = expression => expression.replace(/^`|`$/g, "")

const isName = expression => /^([\p{L}_][\p{L}\p{N}_]*|`[^`]+`)$/u.test(expression)

// inQuotes writes a text as expressions have it.
export const inQuotes = text => `"${text.replaceAll('"', '""')}"`

// complete adds to a query what its answer must show: by what it is sorted, and to which period each report belongs.
export function complete(q, table) {
  if (byExpressions(q)) {
    const [shown, keys] = q.kind === "groups" ? ["figures", "ranked"] : ["columns", "sort"]
    const columns = columnsOf(q[shown]), [key] = keysOf(q[keys])
    const has = name => columns.some(c => (c.as || plain(c.of)) === name)
    const uses = key && columns.some(c => c.as && key.of.includes(c.as)) // a column may not use another one
    const more = []
    if (key && !has(plain(key.of)) && !columns.some(c => c.of === key.of) && (isName(key.of) || !uses)) more.push(isName(key.of) ? key.of : `sorted_by = ${key.of}`)
    if (q.kind === "screen" && !has("report_date")) more.push("report_date")
    return more.length ? { ...q, [shown]: [q[shown].trim().replace(/,$/, ""), ...more].filter(Boolean).join(", ") } : q
  }
  if (q.kind !== "ranking" && q.kind !== "selection") return q
  // Without a field the server decides, and nobody would see by what the table is sorted.
  const ids = valuesOf(q), field = q.field || ids[0] || ""
  const known = table?.indicators.find(i => i.id === field || i.code === field)
  const named = ids.find(id => id === field || known && (id === known.id || id === known.code))
  const all = [...(named || !field || field === "subject_key" ? [] : [field]), ...ids, ...(q.dated || ids.includes("report_date") || ids.includes("end_date") ? [] : ["report_date"])]
  return { ...q, field: named || field, ids: all.join(",") }
}

// sortedBy returns the column by which a complete query is sorted, or "".
export function sortedBy(q) {
  if (!byExpressions(q)) return q.field
  const [shown, keys] = expressionsOf(q), [key] = keysOf(keys)
  const column = key && columnsOf(shown).find(c => (c.as || plain(c.of)) === plain(key.of) || c.of === key.of)
  return column ? column.as || plain(column.of) : ""
}

// screenOf returns the body of a screen, also the one that asks what a ranking does.
export function screenOf(q) {
  const universe = q.kind === "selection" ? { selection: criterionOf(q) } : q.topic ? { topic: q.topic } : q.subjects ? { subjects: q.subjects.split(",") } : undefined
  const ranking = !byExpressions(q)
  const [shown, keys] = expressionsOf(q)
  const columns = ranking ? valuesOf(q).map(id => spelled[id] || nameOf(id)) : columnsOf(shown).map(c => c.as ? { as: c.as, of: c.of } : c.of)
  const sort = ranking ? [{ of: nameOf(spelled[q.field] || q.field || "operating_income"), order: q.order }] : keysOf(keys).map(({ of, order }) => ({ of, order }))
  // A ranking returns stored reports, whenever they were declared.
  const conditions = ranking ? { fresh: hasUniverse(q) ? freshOf(q) : "none", known_at: q.known || q.at && hindsight } : { where: q.where, among: q.among, fresh: q.fresh, report_types: q.type, params: paramsOf(q.params) ?? "" }
  const top_per = q.kind === "screen" && q.top ? { by: q.per, limit: Number(q.top) } : undefined
  return withUsedParams(given({ universe, at: q.at, known_at: q.known, table: q.table, ...conditions, columns, sort, top_per, limit: Number(q.limit) || undefined }))
}

// expressionsOf returns the columns and the sort keys of a screen or of groups.
export const expressionsOf = q => q.kind === "groups" ? [q.figures, q.ranked] : [q.columns, q.sort]

// probeOf returns a request that asks a query of nobody, which costs nothing: the server says what is wrong with it.
export function probeOf(q) {
  const { path, body } = requestOf(q), nobody = "none:none"
  if (q.kind === "selection") return { path, body: { ...body, selection: { ...body.selection, subject: nobody } } }
  if (byExpressions(q)) return { path, body: { ...body, universe: { subjects: [nobody] } } }
  return { path, body: { ...body, topic: undefined, subjects: nobody } }
}

// Names that rankings know and expressions do not.
const spelled = { end_date: "report_date", subject_key: "subject" }

// nameOf writes the name of an indicator as expressions have it.
export const nameOf = id => /^[\p{L}_][\p{L}\p{N}_]*$/u.test(id) ? id : `\`${id.replaceAll("`", "``")}\``

// rowsOf returns the rows of an answer: subject or group, report where the answer has one, and values by name.
export function rowsOf(q, answer) {
  const rowOf = (entry, rest) => ({ subject: entry.subject.subject, name: entry.subject.name, data: entry.data, ...rest })
  const by = sortedBy(q), rank = (entry, i) => by && by !== "subject_key" && (entry.data[by] ?? null) === null ? null : i + 1 // a missing value has no rank
  if (q.kind === "groups") return answer.data.map(({ group, data }) => ({ group, data }))
  if (q.kind === "selection" && q.dated) {
    return answer.data.flatMap(({ at: date, data: entries }) => entries.map((entry, i) => rowOf(entry, { rank: rank(entry, i), report: { end_date: date } })))
  }
  if (hasRanks(q)) return answer.data.map((entry, i) => rowOf(entry, { rank: rank(entry, i) }))
  return answer.data.flatMap(entry => entry.data.map(report => rowOf(entry, { report, data: report })))
}

// valuesOf returns the names of the columns with values.
export const valuesOf = q => byExpressions(q)
  ? columnsOf(expressionsOf(q)[0]).map(c => c.as || plain(c.of))
  : [...new Set(q.ids.split(",").map(id => id.trim()).filter(Boolean))]
