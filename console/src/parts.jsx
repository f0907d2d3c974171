// Small parts of all pages.
import { h } from "preact"
import { useEffect, useRef, useState } from "preact/hooks"
import { messageOf } from "./messages.ts"
import { t } from "./words.js"

// Field is a named input.
export const Field = ({ name, children, wide = false }) => <label class={wide ? "field wide" : "field"}><span>{t(name)}</span>{children}</label>

// Choice offers one of some values; options are [value, text].
export const Choice = ({ value, options, change, ...rest }) =>
  <select value={value} onChange={e => change(e.currentTarget.value)} {...rest}>
    {options.map(([v, text]) => <option key={v} value={v}>{text}</option>)}
  </select>

// Tabs offers one of some names.
export const Tabs = ({ value, options, change, label }) =>
  <div class="tabs" role="group" aria-label={label}>
    {options.map(([v, text]) => <button key={v} type="button" aria-pressed={v === value} onClick={() => change(v)}>{text}</button>)}
  </div>

// Trouble shows why there is no answer.
export const Trouble = ({ error }) => error ? <p class="trouble" role="alert">{messageOf(error)}</p> : null

export const Unsaved = () => <p class="notice unsaved" role="alert">{t("The browser's storage is blocked or full. Your changes last only until this page is closed.")}</p>

// copy puts a text on the clipboard, also where the page came without TLS.
async function copy(text) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text)
  const area = document.createElement("textarea")
  area.value = text
  document.body.append(area)
  area.select()
  document.execCommand("copy")
  area.remove()
}

// CopyButton copies what its function text returns.
export function CopyButton({ name, text }) {
  const [done, setDone] = useState(false)
  const timer = useRef()
  useEffect(() => () => clearTimeout(timer.current), [])
  const click = async () => {
    await copy(text())
    setDone(true)
    timer.current = setTimeout(() => setDone(false), 1500)
  }
  return <button type="button" onClick={click}>{t(done ? "Copied" : name)}</button>
}
