// The queries that somebody keeps. They stay in the browser: the server knows nothing of them.
import { h } from "preact"
import { useState } from "preact/hooks"
import { Unsaved } from "./parts.jsx"
import { Confirm } from "./sheet.tsx"
import { local } from "./storage.ts"
import { fill, t } from "./words.js"

const key = "queries"

// kept returns the queries, {name, link}. What another program has written there is none.
function kept() {
  try {
    return JSON.parse(local.get(key) || "[]").filter(k => typeof k.name === "string" && /^#\/(explorer|screener)\?/.test(k.link))
  } catch {
    return []
  }
}

// followAgain opens a link that is the URL already. The browser ignores such a link, although the form may have been changed since.
function followAgain(event) {
  if (event.currentTarget.hash === location.hash) dispatchEvent(new Event("hashchange"))
}

// Kept lists the queries, and keeps the one of link. Without a link there is no query to keep.
export function Kept({ link }) {
  const [all, setAll] = useState(kept)
  const [name, setName] = useState("")
  const [asking, setAsking] = useState(false)
  const put = next => {
    local.set(key, JSON.stringify(next))
    setAll(next)
  }
  const keep = async () => {
    put([{ name: name.trim(), link }, ...kept().filter(k => k.name !== name.trim())])
    setName("")
  }
  const submit = event => {
    event.preventDefault()
    if (kept().some(k => k.name === name.trim() && k.link !== link)) setAsking(true)
    else keep()
  }
  return <section class="kept">
    <h2>{t("Kept in this browser")}</h2>
    {all.length > 0 && <ul>{all.map(k => <li key={k.name}><a href={k.link} onClick={followAgain}>{k.name}</a>
      <button type="button" class="link" aria-label={`${t("Delete")} ${k.name}`} title={t("Delete")} onClick={() => put(kept().filter(other => other.name !== k.name))}>×</button></li>)}</ul>}
    <form class="bar" onSubmit={submit}>
      <input value={name} required pattern=".*\S.*" aria-label={t("Name of the query")} placeholder={t("Name of the query")} onInput={e => setName(e.currentTarget.value)} />
      <button disabled={!link}>{t("Keep")}</button>
    </form>
    {asking && <Confirm verb={t("Replace")} action={keep} close={() => setAsking(false)}><p>{fill(t("Replace the kept query {0}?"), name.trim())}</p></Confirm>}
    {local.isUnsaved(key) && <Unsaved />}
  </section>
}
