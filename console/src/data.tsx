// Where the data comes from: imports, which can be undone, and feeds.
import type { Schemas } from "kamaitachi"
import { Fragment, h } from "preact"
import { useEffect, useState } from "preact/hooks"
import { get, isOutage } from "./api.js"
import { bytes, clock, duration, number } from "./format.js"
import { useAction, usePolled } from "./hooks.ts"
import { Trouble } from "./parts.jsx"
import { Confirm, Sheet } from "./sheet.tsx"
import type { PageProps } from "./types.ts"
import { Command } from "./welcome.tsx"
import { fill, t } from "./words.js"

const interval = 3000 // ms

type Import = Schemas["Import"]
type Undone = Schemas["Undone"]
type Feed = Schemas["Feed"]

export function Data({ user }: PageProps) {
  const may = (role: string) => user.roles.includes(role) && user.tables.length === 0
  return <div class="document data">
    <h1>{t("Data")}</h1>
    {(may("read") || may("write")) && <Imports writes={may("write")} />}
    <Feeds />
  </div>
}

const undo = async (id: string, dry_run: boolean): Promise<Undone> => (await get("api/v2/imports/undo", { body: { import: id, dry_run } })).data

const Counts = ({ of }: { of: Undone }) => <Sheet name={t("Undo")} text={1} columns={["", t("Reports"), t("Subjects")]} rows={[
  [t("Removed"), number(of.removed), number(of.removed_subjects)], [t("Restored"), number(of.restored), number(of.restored_subjects)],
  [t("Kept, because of later writes"), number(of.left), number(of.left_subjects)],
]} />

function Imports({ writes }: { writes: boolean }) {
  const { value: imports, error, reload } = usePolled<Import[]>(async signal => (await get("api/v2/imports", { signal })).data, interval)
  const [asked, setAsked] = useState<{ of: Import; would: Undone } | null>(null)
  const [done, setDone] = useState<Undone | null>(null)
  const count = useAction()
  useEffect(() => { if (imports && isOutage(count.error)) count.clear() }, [imports]) // The outage is over.
  const action = (m: Import) => m.undo !== "available" ? <span class="dim">{m.undo === "too_large" ? t("too large to undo") : t("recorded without undo")}</span>
    : writes && <button type="button" data-undo={m.id} disabled={count.busy} onClick={() => count.act(async () => setAsked({ of: m, would: await undo(m.id, true) }))}>{t("Undo")}</button>
  return <section class="imports">
    <h2>{t("Imports")} <small>{t("The latest, newest first.")} {!writes && t("Undoing one requires the role write.")}</small></h2>
    <Trouble error={count.error ?? error} />
    {done && <p role="status" class="done">{fill(t("The import is undone: {0} reports removed, {1} restored, {2} kept."), number(done.removed), number(done.restored), number(done.left))}</p>}
    {imports?.length === 0 && <><p class="dim">{t("None yet.")}</p><Command text="kamaitachi import -create reports.csv" /></>}
    {!!imports?.length && <Sheet stacked name={t("Imports")} text={2} columns={[t("Source"), t("Ended"), t("Reports"), t("Created"), t("Changed"), t("Removed"), ""]}
      rows={[...imports].reverse().map(m => [<span class="long" title={m.id}>{m.source}</span>, clock(m.last), ...[m.reports, m.created, m.changed, m.removed ?? 0].map(number), action(m)])} />}
    {asked && <Confirm verb={t("Undo the import")} close={() => setAsked(null)} action={() => undo(asked.of.id, false).then(setDone).then(reload)}>
      <h2>{t("Undo this import?")}</h2><p class="long">{asked.of.source}</p><Counts of={asked.would} />
    </Confirm>}
  </section>
}

// FeedError shows a feed's last error. A success does not clear the error, so it is the cause of the state only while the feed is failing or degraded.
function FeedError({ feed }: { feed: Feed }) {
  if (feed.state === "ok" || !feed.last_error) return null
  if (feed.state === "failing" || feed.state === "degraded") return <span class="long bad"> {feed.last_error}</span>
  return <span class="long dim"> {fill(t("Last reported error, at {0}: {1}"), clock(feed.last_error_at), feed.last_error)}</span>
}

// Reported shows a figure that only the feeder measures. If the feeder may have stopped, the figure has the time of its report.
function Reported({ feed, figure }: { feed: Feed; figure: string }) {
  const running = feed.state === "ok" || feed.state === "degraded"
  if (running || !feed.heartbeat) return <>{figure}</>
  return <>{figure} <span class="dim">{fill(t("as of {0}"), clock(feed.heartbeat))}</span></>
}

function Feeds() {
  const { value: feeds, error } = usePolled<Feed[]>(async signal => (await get("api/v2/feeds", { signal })).data, interval)
  const states = new Map([["ok", t("running")], ["failing", t("failing")], ["silent", t("silent")], ["lagging", t("lagging")], ["degraded", t("degraded")]])
  const state = (f: Feed) => <><span class={`state ${f.state}`}>{states.get(f.state) ?? f.state}</span><FeedError feed={f} /></>
  const lag = (f: Feed) => f.state === "silent" ? t("unknown") : <Reported feed={f} figure={duration(f.lag_ms / 1000)} />
  return <section class="feeds">
    <h2>{t("Feeds")} <small>{t("Tables that follow a database.")}</small></h2>
    <Trouble error={error} />
    {feeds?.length === 0 && <><p class="dim">{t("None yet.")}</p><Command text="kamaitachi help feed" /></>}
    {!!feeds?.length && <Sheet stacked name={t("Feeds")} text={4} columns={[t("Name"), t("Table"), t("Source"), t("State"), t("Lag"), t("Retained log"), t("Last success")]}
      rows={feeds.map(f => [f.name, f.table, <span class="long" title={f.source}>{f.source.split(" ")[0]}</span>, state(f), lag(f),
        f.slot_bytes > 0 ? <Reported feed={f} figure={bytes(f.slot_bytes)} /> : "", f.last_success ? clock(f.last_success) : t("never")])} />}
  </section>
}
