// A search box: subjects by code, name or pinyin initials, as one types.
import { h } from "preact"
import { useEffect, useRef, useState } from "preact/hooks"
import { get } from "./api.js"
import { useLoaded } from "./hooks.ts"
import { messageOf } from "./messages.ts"
import { subjectLink } from "./query.js"
import type { Subject } from "./types.ts"
import { t } from "./words.js"

const maxTyped = 60 // characters

// findSubjects returns the best matches for a text.
export async function findSubjects(text: string, signal: AbortSignal): Promise<Subject[]> {
  return (await get(`api/v2/subjects?${new URLSearchParams({ q: Array.from(text).slice(0, maxTyped).join(""), limit: "8" })}`, { signal })).data
}

// Search opens the page of the chosen subject, unless pick takes it. id is that of the list of matches.
export function Search({ id = "matches", label = t("Search by name or code"), pick }: { id?: string; label?: string; pick?: (subject: string) => void }) {
  const [typed, setTyped] = useState("")
  const [focused, setFocused] = useState(false)
  const [active, setActive] = useState(0)
  const [entered, setEntered] = useState(false) // Enter waits for the matches of the current text
  const input = useRef<HTMLInputElement>(null), text = typed.trim()
  const { value, error } = useLoaded(async signal => ({ text, found: text ? await findSubjects(text, signal) : [] }), [text], 80)
  const found = value?.found ?? [], current = value?.text === text, open = focused && text !== ""
  const go = ({ subject }: Subject) => {
    setTyped("")
    if (pick) return pick(subject)
    input.current?.blur()
    location.hash = subjectLink(subject, "")
  }
  useEffect(() => {
    if (!entered || !current) return
    setEntered(false)
    if (found[active]) go(found[active])
  }, [entered, current])
  useEffect(() => {
    const slash = (event: KeyboardEvent) => {
      if (pick || event.key !== "/" || (event.target as HTMLElement).closest("input, textarea, select")) return
      event.preventDefault()
      input.current?.focus()
    }
    document.addEventListener("keydown", slash)
    return () => document.removeEventListener("keydown", slash)
  }, [])
  const key = (event: KeyboardEvent) => {
    if (event.isComposing) return
    if (event.key === "Enter") setEntered(true)
    else if (event.key === "Escape") setTyped("")
    else if (event.key === "ArrowDown" || event.key === "ArrowUp") setActive((active + (event.key === "ArrowDown" ? 1 : found.length - 1)) % (found.length || 1))
    else return
    event.preventDefault()
  }
  const listed = open && found.length > 0
  return <div class="search" role="search">
    <input ref={input} type="text" role="combobox" aria-expanded={listed} aria-controls={id} aria-autocomplete="list" aria-activedescendant={listed ? `${id}-${active}` : undefined}
      aria-label={label} placeholder={label} autocomplete="off" spellcheck={false} value={typed} onKeyDown={key}
      onInput={e => { setTyped(e.currentTarget.value); setActive(0); setEntered(false) }} onFocus={() => setFocused(true)} onBlur={() => setFocused(false)} />
    <ul id={id} class="popover" role="listbox" aria-label={t("Subjects")} hidden={!listed}>
      {listed && found.map((s, i) => <li key={s.subject} id={`${id}-${i}`} class="option" role="option" aria-selected={i === active} onMouseDown={e => e.preventDefault()} onClick={() => go(s)}>
        <span>{s.name || s.subject}</span><code>{s.subject}</code>
      </li>)}
    </ul>
    {open && !listed && (current || error) && <p class="popover dim" role="status">{error ? messageOf(error) : t("No subject matches.")}</p>}
  </div>
}
