// What a server without data shows: the sample, and how to import.
import { h } from "preact"
import { useEffect, useRef } from "preact/hooks"
import { get } from "./api.js"
import { useAction, useLoaded, usePolled } from "./hooks.ts"
import { CopyButton, Trouble } from "./parts.jsx"
import type { User } from "./types.ts"
import { t } from "./words.js"

export const Command = ({ text }: { text: string }) => <div class="command"><pre tabIndex={0}>{text}</pre><CopyButton name="Copy" text={() => text} /></div>

// useImported calls filled when writes from elsewhere have come and paused, so that an import is complete when it is shown.
function useImported(filled: () => void, paused: boolean) {
  const { value } = usePolled(async signal => (await get("api/v2/cluster", { signal })).data.total, 2000)
  const seen = useRef<{ shown: number; last: number } | null>(null)
  useEffect(() => {
    if (!value || paused) return
    const index = value.applied_index, { shown, last } = seen.current ?? { shown: index, last: index }
    const settled = index !== shown && index === last
    seen.current = { shown: settled ? index : shown, last: index }
    if (settled) filled()
  }, [value])
}

export function Welcome({ user, filled }: { user: User; filled: () => void }) {
  const allowed = user.roles.includes("write") && user.roles.includes("admin") && user.tables.length === 0
  const offer = useLoaded(async signal => allowed && get("api/v2/sample?dry_run=true", { body: {}, signal }), [])
  const { act, busy, error } = useAction()
  useImported(filled, busy)
  return <div class="welcome">
    <h1>{t("There is no data yet")}</h1>
    <p class="dim">{t("Load the sample or import a file, and this page becomes a screener.")}</p>
    <div class="choices">
      <section class="card guide">
        <h2>{t("Try the sample data")}</h2>
        <p>{t("Quarterly and annual filings of 4,500 US companies, 2015 to 2017, with formulas and saved screens. You can undo the import later.")}</p>
        {offer.value && <button type="button" class="main" disabled={busy} onClick={() => act(() => get("api/v2/sample", { body: {} }).then(filled))}>{busy ? t("Loading…") : t("Load the sample data")}</button>}
        {!allowed && <p class="warn">{t("Loading it here requires the roles write and admin.")}</p>}
        <Trouble error={error ?? offer.error} />
        {(!allowed || offer.error) && <Command text="kamaitachi node -sample" />}
        <p class="dim small">{t("SEC filings from pystock-data, CC BY-SA 4.0")}</p>
      </section>
      <section class="card guide">
        <h2>{t("Import your own")}</h2>
        <p>{t("A file has one row per subject and report date, and one column per indicator:")}</p>
        <pre tabIndex={0}>{"subject,report_date,name,revenue\nus:ACME,2024-12-31,Acme,1250000"}</pre>
        <Command text="kamaitachi import -create reports.csv" />
        <p class="dim small">{t("It also reads Excel, Parquet, JSON and SQL databases. -addr selects the node; kamaitachi help import lists the options.")}</p>
      </section>
    </div>
  </div>
}
