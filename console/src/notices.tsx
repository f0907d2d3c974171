// The notices of a result: why it is valid, but probably not what was meant.
import { h } from "preact"
import { describe, type Scope } from "./fields.ts"
import { inPlainWords } from "./messages.ts"
import { remediesOf } from "./remedies.ts"
import { headlines } from "./schema.ts"
import type { Change, Notice } from "./types.ts"
import { fill, t } from "./words.js"

function headline(code: string): string {
  return new Map([...headlines(), ["watch_delayed", t("The node is busy")], ["disconnected", t("No connection")]]).get(code) ?? code
}

interface Props {
  notices?: Notice[]
  scope: Scope
  change: Change
  ownDates?: boolean // a backtest has its own dates, which no remedy changes
}

// Notices shows the headlines on one line, so that they do not push the result down. The line opens to the messages,
// with a button for each remedy that applies. A message may quote names from the data, so it is only ever rendered as text.
export function Notices({ notices, scope, change, ownDates }: Props) {
  if (!notices?.length) return null
  const titleOf = (id: string) => describe(id, scope).title
  const applicable = (notice: Notice) => remediesOf(notice, scope.q, titleOf).filter(({ change }) => !ownDates || !change.at && !change.known)
  const summary = [...new Set(notices.map(notice => headline(notice.code)))].join(" · ")
  return <details class="notice-line">
    <summary class="warn">{notices.length > 1 && <b>{fill(t("{0} notices:"), notices.length)} </b>}{summary}</summary>
    <ul class="notices" aria-label={t("Notices")}>
      {notices.map(notice => <li key={notice.code} data-notice={notice.code}>
        <span><strong title={notice.code}>{headline(notice.code)}</strong> <span class="message" lang="en">{inPlainWords(notice.message)}</span></span>
        {applicable(notice).map(remedy => <button key={remedy.label} type="button" onClick={() => change(remedy.change)}>{remedy.label}</button>)}
      </li>)}
    </ul>
  </details>
}

// Remedies shows a button for each remedy of the error of a screen that applies.
export function Remedies({ error, scope, change }: { error?: Error, scope: Scope, change: Change }) {
  const remedies = error ? remediesOf(error, scope.q, id => describe(id, scope).title) : []
  if (!remedies.length) return null
  return <div class="bar">
    {remedies.map(remedy => <button key={remedy.label} type="button" onClick={() => change(remedy.change)}>{remedy.label}</button>)}
  </div>
}
