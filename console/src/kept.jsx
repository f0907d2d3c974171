// The queries that somebody keeps. They stay in the browser: the server knows nothing of them.
import { h } from "preact"
import { useState } from "preact/hooks"
import { Unsaved } from "./parts.jsx"
import { local } from "./storage.ts"
import { t } from "./words.js"

const key = "queries"

// kept returns the queries, {name, link}. What another program has written there is none.
function kept() {
  try {
    return JSON.parse(local.get(key) || "[]").filter(k => typeof k.name === "string" && /^#\/(explorer|screener)\?/.test(k.link))
  } catch {
    return []
  }
}

export function Kept({ link }) {
  const [all, setAll] = useState(kept)
  const [name, setName] = useState("")
  const put = next => {
    local.set(key, JSON.stringify(next))
    setAll(next)
  }
  const keep = event => {
    event.preventDefault()
    put([{ name: name.trim(), link }, ...kept().filter(k => k.name !== name.trim())])
    setName("")
  }
  return <section class="kept">
    <h2>{t("Kept in this browser")}</h2>
    {all.length > 0 && <ul>{all.map(k => <li key={k.name}><a href={k.link}>{k.name}</a>
      <button type="button" class="link" aria-label={`${t("Delete")} ${k.name}`} title={t("Delete")} onClick={() => put(kept().filter(other => other.name !== k.name))}>×</button></li>)}</ul>}
    <form class="bar" onSubmit={keep}>
      <input value={name} required pattern=".*\S.*" aria-label={t("Name of the query")} placeholder={t("Name of the query")} onInput={e => setName(e.currentTarget.value)} />
      <button>{t("Keep")}</button>
    </form>
    {local.isUnsaved(key) && <Unsaved />}
  </section>
}
