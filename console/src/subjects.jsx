// Subjects by key and name: suggested while somebody types, and those that an answer lacks.
import { h } from "preact"
import { useEffect, useState } from "preact/hooks"
import { get } from "./api.js"
import { Field } from "./parts.jsx"
import { byExpressions, hasRanks } from "./query.js"
import { findSubjects } from "./search.tsx"
import { t } from "./words.js"

const Found = ({ found, take }) => found.length > 0 && <ul class="found" aria-label={t("Subjects")}>{found.map(({ subject, name }) =>
  <li key={subject}><button type="button" class="link" data-subject={subject} onClick={() => take(subject)}>{subject}{name !== subject && ` ${name}`}</button></li>)}</ul>

const list = text => text.split(",").map(s => s.trim())

// SubjectKeys is the field of subjects. The last one is completed.
export function SubjectKeys({ q, change }) {
  const [typed, setTyped] = useState("")
  const [found, setFound] = useState([])
  useEffect(() => {
    setFound([])
    if (typed.length < 2) return
    const abort = new AbortController()
    const timer = setTimeout(() => findSubjects(typed, abort.signal).then(setFound, () => {}), 250) // the answer will say what is wrong
    return () => {
      clearTimeout(timer)
      abort.abort()
    }
  }, [typed])
  const type = event => {
    change({ subjects: event.currentTarget.value })
    setTyped(list(event.currentTarget.value).pop())
  }
  const take = subject => {
    change({ subjects: [...list(q.subjects).slice(0, -1), subject].join(",") })
    setTyped("")
  }
  return <div class="wide">
    <Field name="Subject keys"><input value={q.subjects} placeholder="us:AAPL, us:MSFT" required={!byExpressions(q)} autocomplete="off" onInput={type} /></Field>
    <Found found={found} take={take} />
  </div>
}

// before returns a text behind which a key comes first.
function before(key) {
  const all = Array.from(key), last = all.pop().codePointAt(0)
  return all.join("") + (last > 1 ? String.fromCodePoint(last === 0xe000 ? 0xd7ff : last - 1) + "\u{10ffff}" : "")
}

// lookUp returns the subject with a key, if there is one.
export async function lookUp(key, signal) {
  const [next] = (await get(`api/v2/subjects?limit=1&after=${encodeURIComponent(before(key))}`, { signal })).data
  return next?.subject === key ? next : undefined
}

// resolve is lookUp, but also finds a subject by a former key, as a query does.
export async function resolve(key, signal) {
  const current = await lookUp(key, signal)
  if (current) return current
  const holders = (await get(`api/v2/subjects?limit=2&tag.alias.former_key=${encodeURIComponent(key.replaceAll(";", ","))}`, { signal })).data
  return holders.length === 1 ? holders[0] : undefined
}

const most = 5 // subjects that are looked up

// Missing names the subjects that a query asked for and its answer lacks, and what they may have been.
export function Missing({ q, rows, move }) {
  const [all, setAll] = useState([])
  useEffect(() => {
    setAll([])
    if (q.topic && hasRanks(q) || q.kind === "selection" || byExpressions(q) || hasRanks(q) && rows.length >= Number(q.limit || 10)) return
    const answered = new Set(rows.map(row => row.subject)), missing = [...new Set(list(q.subjects))].filter(key => key && !answered.has(key)).slice(0, most)
    const abort = new AbortController(), { signal } = abort
    const look = async key => {
      const known = await resolve(key, signal)
      return { key, known, found: known ? [] : await findSubjects(key, signal) }
    }
    Promise.all(missing.map(look)).then(looked => setAll(looked.filter(({ known }) => !answered.has(known?.subject))), () => {})
    return () => abort.abort()
  }, [rows])
  return all.map(({ key, known, found }) => <div key={key} class="notice" data-missing={key}>
    {t(known ? "No such reports of" : "There is no subject")} “{key}”{found.length > 0 && `. ${t("Did you mean")}:`}
    <Found found={found} take={subject => move({ subjects: list(q.subjects).map(k => k === key ? subject : k).join(",") })} />
  </div>)
}
