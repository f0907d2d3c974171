// A query as a text: what the command line takes behind "kamaitachi".
import { nativeAddress } from "./api.js"
import { allRows, byExpressions, empty, freshOf, hindsight } from "./query.js"
import { fill, t } from "./words.js"

// Of each kind its command, the field that stands without a flag, and its flags with their fields.
const moment = [["known-at", "known"], ["table", "table"]]
const view = [["ids", "ids"], ["report-type", "type"], ...moment]
const ranking = [["field", "field"], ["order", "order"], ["limit", "limit"]]
const universe = [["topic", "topic"], ["subjects", "subjects"]]
const options = [["among", "among"], ["fresh", "fresh"], ["params", "params"], ["report-types", "type"]]
const kinds = {
  ranking: { command: "query snapshot", flags: [...universe, ...view, ...ranking, ["at", "at"], ["from", "from"], ["fresh", "fresh"]] },
  period: { command: "query period", flags: [["subjects", "subjects"], ...view, ["from", "from"], ["to", "to"], ["superseded", "superseded"], ["adjusted", "adjusted"]] },
  recent: { command: "query recent", flags: [["subjects", "subjects"], ...view, ["limit", "limit"], ["superseded", "superseded"], ["adjusted", "adjusted"]] },
  selection: {
    command: "query select",
    flags: [["topic", "topic"], ["kind", "tag"], ["keyword", "keyword"], ["match", "match"], ...view, ...ranking, ["period", "dated"], ["at", "at"], ["from", "from"], ["to", "to"],
      ["fresh", "fresh"]],
  },
  screen: { command: "screen", first: "where", flags: [...universe, ...options, ["columns", "columns"], ["sort", "sort"], ["top-per", "top"], ["by", "per"], ["at", "at"], ...moment, ["limit", "limit"]] },
  groups: { command: "groups", first: "where", flags: [["by", "by"], ["columns", "figures"], ["sort", "ranked"], ...universe, ...options, ["at", "at"], ...moment, ["limit", "limit"]] },
}
const switches = ["superseded", "adjusted", "dated"] // fields whose flags have no value
const lists = ["ids", "subjects", "type", "columns", "sort", "figures", "ranked"] // A repeated flag adds to these fields.

// flagsOf returns the parts of a query that are there, [flag, value, field], without the one that has no flag.
export const flagsOf = q => kinds[q.kind].flags.map(([flag, field]) => [flag, field === "fresh" ? freshOf(q) : q[field], field]).filter(([, value, field]) =>
  value !== "" && !(field === "order" && value === "desc") && !(field === "subjects" && q.topic && q.kind !== "period" && q.kind !== "recent") &&
  !(field === "known" && value === hindsight && !byExpressions(q)) && !(q.kind === "selection" && (q.dated ? field === "at" : field === "to")))

// quoted writes a text as a shell reads it.
export const quoted = text => /^[\w.,:/-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`

// toText writes a query, for the node at an address if one is given. A condition that begins with a minus would be read as a flag, so it follows "--".
export function toText(q, address) {
  const { command, first } = kinds[q.kind]
  const parts = flagsOf(q).map(([flag, value, field]) => switches.includes(field) ? `-${flag}` : `-${flag} ${quoted(value)}`)
  if (address) parts.push(`-addr ${quoted(address)}`)
  const condition = first && q[first] ? [quoted(q[first])] : []
  return [command, ...q[first]?.startsWith("-") ? [...parts, "--", ...condition] : [...condition, ...parts]].join(" ")
}

// ignored returns the continuation of a line, or the comment, with which the rest of a text begins. Between words, a backslash
// also counts before a space, because a command that was copied from a page may have lost its line breaks.
function ignored(rest, quote, word) {
  if (quote === "'") return undefined
  return (word ? /^\\(\n|$)/ : /^(\\(\s|$)|#.*)/).exec(rest)?.[0]
}

// words cuts a text as a shell does. at has the place in the text of each character of a word, and of its end.
function words(text) {
  const found = []
  let word = null, quote = "", opened = 0
  const add = i => {
    word.text += text[i]
    word.at.push(i)
  }
  for (let i = 0; i < text.length; i++) {
    const c = text[i]
    const skipped = ignored(text.slice(i), quote, word)
    if (skipped) {
      i += skipped.length - 1
      continue
    }
    if (/\s/.test(c) && !quote) {
      if (word) found.push({ ...word, at: [...word.at, i] })
      word = null
      continue
    }
    word ??= { text: "", at: [], start: i }
    if (c === quote) quote = ""
    else if (!quote && (c === "'" || c === '"')) [quote, opened] = [c, i]
    else if (c === "\\" && quote !== "'" && i + 1 < text.length && (!quote || '"\\$`'.includes(text[i + 1]))) add(++i)
    else add(i)
  }
  if (word) found.push({ ...word, at: [...word.at, text.length] })
  return quote ? { found, fault: { at: opened, message: t("This quote does not end") } } : { found }
}

// fromText reads a query: its fields, and for each the places of its characters in the text. Or it returns what is wrong, and where.
export function fromText(text) {
  const { found, fault } = words(text)
  if (fault) return { fault }
  if (/(^|\/)kamaitachi$/.test(found[0]?.text)) found.shift()
  const wrong = (word, message) => ({ fault: { at: word ? word.start : text.length, message } })
  const kind = Object.keys(kinds).find(k => kinds[k].command.split(" ").every((name, i) => found[i]?.text === name))
  if (!kind) {
    const all = Object.values(kinds).map(k => k.command)
    const begun = all.some(command => command.includes(" ") && command.split(" ")[0] === found[0]?.text)
    return wrong(found[begun ? 1 : 0], `${t("Expected")} ${all.join(", ")}`)
  }
  const { command, first, flags } = kinds[kind]
  const fields = { kind, ...Object.fromEntries([...flags, ...(first ? [["", first]] : [])].map(([, field]) => [field, field === "order" ? empty.order : ""])) }
  const places = {}
  let flagsEnded = false
  for (let i = command.split(" ").length; i < found.length; i++) {
    const word = found[i]
    if (word.text === "--" && !flagsEnded) {
      flagsEnded = true
      continue
    }
    if (flagsEnded || !word.text.startsWith("-")) {
      if (!first || places[first]) return wrong(word, t("Expected a flag"))
      fields[first] = word.text
      places[first] = word.at
      continue
    }
    if (word.text === "-addr" && nativeAddress && found[i + 1]?.text === nativeAddress) { // A copied command names this server.
      i++
      continue
    }
    const [, name, , value] = /^--?([^=]*)(=(.*))?$/s.exec(word.text)
    const field = flags.find(([flag, field]) => flag === name || field === "type" && /^report-types?$/.test(name))?.[1]
    if (!field) return wrong(word, `${fill(t("The console has no flag {0}."), `-${name}`)} ${t("Expected")} ${flags.map(([flag]) => `-${flag}`).join(", ")}`)
    if (switches.includes(field)) {
      const on = value === undefined || /^(1|t|T|true|True|TRUE)$/.test(value)
      if (!on && !/^(0|f|F|false|False|FALSE)$/.test(value)) return wrong(word, `${t("Expected")} -${name}=true, -${name}=false`)
      fields[field] = on ? "yes" : ""
      continue
    }
    const given = value === undefined ? found[++i] : { text: value, at: word.at.slice(word.text.length - value.length) }
    if (!given) return wrong(null, `-${name}: ${t("Expected a value")}`)
    const adds = lists.includes(field) && fields[field] !== ""
    fields[field] = adds ? `${fields[field]},${given.text}` : given.text
    places[field] = adds ? [...places[field], ...given.at] : given.at
    const known = { order: ["asc", "desc"], match: ["contains", "exact"] }[field]
    if (known && !known.includes(fields[field])) return wrong(found[i], `${t("Expected")} ${known.join(", ")}`)
    if (field === "limit" && fields.limit === allRows && kind !== "recent") fields.limit = empty.limit // The default page exports all rows.
    if (field === "limit" && !/^\d{1,5}$/.test(fields.limit)) return wrong(found[i], `${t("Expected")} 1 ... 10000`)
  }
  return { fields, places }
}
