// A result for use elsewhere: as a file with exact values, as a link, or as the same query in another language.
import { h } from "preact"
import { useState } from "preact/hooks"
import { get } from "./api.js"
import { download, mediaTypes, type Form } from "./download.ts"
import { display, tableOf, type Scope } from "./fields.ts"
import { useAction, useLoaded } from "./hooks.ts"
import { CopyButton, Tabs, Trouble } from "./parts.jsx"
import { allRows, columnsOf, columnsText, empty, hasRanks, maxRows, requestOf } from "./query.js"
import { languages, snippet } from "./snippets.js"
import type { Query } from "./types.ts"
import { fill, t } from "./words.js"

// Every row of a screen has these attributes in all forms, and a file has some more.
const rowAttributes = ["subject", "name"], fileAttributes = [...rowAttributes, "status", "listing_date", "category"]

interface Props extends Scope {
  // The export has all rows instead of the query's page. By default it does if the user has not chosen that page.
  all?: boolean
}

// exportedOf returns the query of an export. It drops the columns that would repeat an attribute of the rows, as name_2 does.
function exportedOf({ q, catalog, all = !q.limit || q.limit === empty.limit }: Props, attributes: string[]): Query {
  const { indicators } = tableOf(q.table, catalog)
  const repeats = ({ as, of }: { as?: string; of: string }) => !as && attributes.includes(of) && !indicators.some(i => i.id === of)
  const columns = columnsText(columnsOf(q.columns).filter(c => !repeats(c)))
  return { ...q, columns, ...all && q.kind !== "recent" && { limit: allRows } }
}

// needsCursor reports whether a query asks for all rows of a result that has pages.
const needsCursor = (q: Query) => q.limit === allRows && (hasRanks(q) || q.kind === "groups")

// Files offers a result as a file of each form, and the link of its page.
export function Files({ label, save, hash }: { label: string; save: (form: Form) => Promise<void>; hash: string }) {
  const { act, busy, error } = useAction()
  return <span class="export">
    {label} {(Object.keys(mediaTypes) as Form[]).map(form => <button key={form} type="button" disabled={busy} onClick={() => act(() => save(form))}>{form}</button>)}
    <CopyButton name="Copy link" text={() => location.href.split("#")[0] + hash} />
    <Trouble error={error} />
  </span>
}

// Export offers the result of a query as files, and says how many rows they have.
export function Export({ hash, ...props }: Props & { hash: string }) {
  const q = exportedOf(props, fileAttributes)
  const label = q.limit === allRows ? t("Save all rows as") : hasRanks(q) ? fill(t("Save the top {0} as"), display(Number(q.limit))) : t("Save as")
  return <Files label={label} hash={hash} save={form => download(requestOf(q), q.kind, form, needsCursor(q))} />
}

// isLong reports whether the result of a query has more rows than one response can hold.
async function isLong(q: Query, signal: AbortSignal): Promise<boolean> {
  const { path, body } = requestOf(q)
  return needsCursor(q) && (await get(path, { body: { ...body, offset: maxRows, limit: 1 }, signal })).data.length > 0
}

export function Same(props: Props) {
  const [language, setLanguage] = useState("curl")
  const q = exportedOf(props, rowAttributes)
  const { value: long, busy, error } = useLoaded(signal => isLong(q, signal), [JSON.stringify(requestOf(q))])
  const text = snippet(language, q, !!long)
  return <section class="same" aria-busy={busy}>
    <div class="bar"><h2>{t("The same query")}</h2><Tabs label={t("The same query")} value={language} change={setLanguage} options={languages} /><CopyButton name="Copy" text={() => text} /></div>
    <pre tabIndex={0} data-language={language}>{text}</pre>
    <Trouble error={error} />
  </section>
}

// ScreenExport is the panel of the screener, whose number of rows only says how far its table was opened.
export function ScreenExport({ hash, cut, ...scope }: Scope & { hash: string; cut: boolean }) {
  const [onlyShown, setOnlyShown] = useState(false)
  const all = !(cut && onlyShown)
  return <div class="editor">
    <Export {...scope} all={all} hash={hash} />
    {cut && <label class="check"><input type="checkbox" name="shown" checked={onlyShown} onChange={e => setOnlyShown(e.currentTarget.checked)} /> {t("Only the rows of the table")}</label>}
    <Same {...scope} all={all} />
  </div>
}
