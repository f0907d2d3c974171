// The notices of a result: why it is valid, but probably not what was meant.
import { h } from "preact"
import { useNarrow } from "./hooks.ts"
import { remediesOf } from "./remedies.ts"
import { headlines } from "./schema.ts"
import type { Change, Notice, Query } from "./types.ts"
import { t } from "./words.js"

function headline(code: string): string {
  return new Map([...headlines(), ["watch_delayed", t("The node is busy")], ["disconnected", t("No connection")]]).get(code) ?? code
}

// Notices lists them, with a button for each remedy that applies to q. A message may quote names
// from the data, so it is only ever rendered as text. A back-test has its own dates, which no remedy changes.
export function Notices({ notices, q, change, ownDates }: { notices?: Notice[]; q: Query; change: Change; ownDates?: boolean }) {
  const narrow = useNarrow()
  if (!notices?.length) return null
  const applicable = (notice: Notice) => remediesOf(notice, q).filter(({ change }) => !ownDates || !change.at && !change.known)
  const list = <ul class="notices" aria-label={t("Notices")}>
    {notices.map(notice => <li key={notice.code} data-notice={notice.code}>
      <span><strong title={notice.code}>{headline(notice.code)}</strong> <span class="message" lang="en">{notice.message}</span></span>
      {applicable(notice).map(remedy => <button key={remedy.label} type="button" onClick={() => change(remedy.change)}>{remedy.label}</button>)}
    </li>)}
  </ul>
  return narrow ? <details><summary class="warn">{notices.map(n => headline(n.code)).join(" · ")}</summary>{list}</details> : list
}
