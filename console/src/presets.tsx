// Saved screens: those of the catalog as presets, and saving the current one.
import { Fragment, h } from "preact"
import { useState } from "preact/hooks"
import { get } from "./api.js"
import { conditionOf } from "./conditions.ts"
import { catalogOf, readable, tableOf, titleOf, type Scope } from "./fields.ts"
import { useAction } from "./hooks.ts"
import { Kept } from "./kept.jsx"
import { Trouble } from "./parts.jsx"
import { Popover } from "./popover.tsx"
import { columnsText, empty, hindsight, inQuotes, maxRows, screenOf, toHash } from "./query.js"
import { Confirm } from "./sheet.tsx"
import type { Query, SavedScreen, Table, User } from "./types.ts"
import { fill, t } from "./words.js"

// knownAt resolves a saved known_at, which may be relative to the screen's date. It drops a value that is the default.
function knownAt(known: string, at: string): string {
  const relative = /^at(?:([+-]\d+)d)?$/.exec(known), lag = Number(relative?.[1] ?? 0)
  if (!relative) return known === hindsight && !at ? "" : known
  return at && lag ? new Date(Date.parse(at.slice(0, 10)) + lag * 86400_000).toISOString().slice(0, 10) : ""
}

// queryOf returns a saved screen as a query. Of many dates it takes the last, and a selection becomes a condition on the universe.
export function queryOf(s: SavedScreen, table: Table): Query {
  const { topic, subjects, selection } = s.universe ?? {}, at = String([s.at ?? ""].flat().at(-1))
  const limit = s.limit || (subjects?.length ? -1 : 10)
  const tag = selection && `tag(${inQuotes(selection.id)}) ${selection.keyword ? `${selection.match === "exact" ? "has" : "contains"} ${inQuotes(selection.keyword)}` : "is not missing"}`
  return {
    ...empty, kind: "screen", table: table.name, topic: topic ?? selection?.topic ?? "", subjects: String(subjects ?? ""), where: s.where ?? "", params: JSON.stringify(s.params) ?? "",
    among: conditionOf([tag ?? "", selection?.subject ? `subject = ${inQuotes(selection.subject)}` : "", s.among ?? ""]), fresh: s.fresh ?? "", type: String(s.report_types ?? ""),
    columns: columnsText((s.columns ?? []).map(c => typeof c === "string" ? { of: c } : c)), sort: (s.sort ?? []).map(k => `${k.of} ${k.order}`).join(", "),
    top: String(s.top_per?.limit ?? ""), per: s.top_per?.by ?? "", at, known: knownAt(String(s.known_at ?? ""), at), limit: String(limit < 0 ? maxRows : limit),
  }
}

export const savedTitle = (s: SavedScreen) => titleOf({ id: s.name, title: s.title })

interface Props {
  scope: Scope
  user: User
  open: (q: Query) => void
  overview: () => void
  saved: () => void // the catalog has changed
}

const maxShown = 4 // presets that have a button of their own

export function Presets({ scope: { q, catalog }, user, open, overview, saved }: Props) {
  const all = readable(catalog).flatMap(table => (table.screens ?? []).map(screen => ({ screen, query: queryOf(screen, table) })))
  const isOpen = (query: Query) => toHash(screenQuery(query)) === toHash(screenQuery(q)), current = all.find(p => isOpen(p.query))?.screen
  const unused = [current?.offset && "offset", current?.universe_at && "universe_at"].filter(Boolean)
  const button = ({ screen, query }: typeof all[number], close?: () => void) =>
    <button key={screen.name} type="button" class={close ? "option" : "preset"} data-preset={screen.name} aria-pressed={screen === current} title={screen.where} onClick={() => { close?.(); open(query) }}>
      <span>{savedTitle(screen)}</span>{close && screen.title && <code>{screen.name}</code>}
    </button>
  return <div class="presets" role="group" aria-label={t("Saved screens")}>
    <button type="button" class="preset" aria-pressed={!current && !q.where} onClick={overview}>{t("Overview")}</button>
    {all.slice(0, maxShown).map(p => button(p))}
    <Popover label={t("Saved screens")} name={t("Saved screens")} kind="menu">{close => <>
      {all.length > 0 && <div class="options">{all.map(p => button(p, close))}</div>}
      {user.roles.includes("admin") && <Save q={q} table={tableOf(q.table, catalog)} user={user} done={() => { close(); saved() }} />}
      <Kept link={toHash(q, "screener")} />
    </>}</Popover>
    {unused.length > 0 && <span class="warn">{fill(t("Shown without its {0}"), unused.join(", "))}</span>}
  </div>
}

// screenQuery drops the spelling of the table, which does not distinguish screens.
const screenQuery = (q: Query) => ({ ...q, table: "" })

// Save asks before it replaces a screen. It reads the catalog again, because someone may have taken the name since the page opened.
function Save({ q, table, user, done }: { q: Query; table: Table; user: User; done: () => void }) {
  const [typed, setTyped] = useState("")
  const [existing, setExisting] = useState<SavedScreen>()
  const { act, busy, error } = useAction()
  const save = (name: string, title?: string) =>
    get("api/v2/tables", { body: [{ name: table.name, screens: [{ ...screenOf({ ...q, table: "" }), name, title }] }] }).then(done)
  const submit = (event: Event) => {
    event.preventDefault()
    act(async () => {
      const name = typed.trim(), found = tableOf(table.name, await catalogOf(user)).screens?.find(s => s.name === name)
      if (found) setExisting(found)
      else await save(name)
    })
  }
  return <form class="save" onSubmit={submit}>
    <h2>{t("Save this screen for everybody")}</h2>
    <div class="bar">
      <input name="screen" value={typed} required aria-label={t("Name of the screen")} placeholder="my_screen" autocomplete="off" onInput={e => setTyped(e.currentTarget.value)} />
      <button disabled={busy}>{t("Save")}</button>
    </div>
    <Trouble error={error} />
    {existing && <Confirm verb={t("Replace")} action={() => save(existing.name, existing.title)} close={() => setExisting(undefined)}>
      <p>{fill(t("The screen {0} exists already. Replace it for everybody?"), existing.name)}</p>
      {existing.title && <p>{fill(t("It keeps its title “{0}”."), savedTitle(existing))}</p>}
      {existing.where && <p><code>{existing.where}</code></p>}
    </Confirm>}
  </form>
}
