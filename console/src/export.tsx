// A result for use elsewhere: as a file with exact values, as a link, or as the same query in another language.
import { h } from "preact"
import { useState } from "preact/hooks"
import { ask } from "./api.js"
import { useAction } from "./hooks.ts"
import { CopyButton, Tabs, Trouble } from "./parts.jsx"
import { empty } from "./query.js"
import { languages, snippet } from "./snippets.js"
import type { Query } from "./types.ts"
import { t } from "./words.js"

const forms = [["csv", "text/csv"], ["json", "application/json"], ["arrow", "application/vnd.apache.arrow.stream"]]

interface Request {
  path: string
  body: object
}

// download saves the server's own response, so that no value is rounded.
async function download({ path, body }: Request, file: string, type: string) {
  const blob = await (await ask(path, { body, accept: type })).blob()
  const link = document.createElement("a")
  link.href = URL.createObjectURL(blob)
  link.download = file
  link.click()
  setTimeout(() => URL.revokeObjectURL(link.href), 60000)
}

// Export saves the response to a request. If that has only the console's default page, CSV and Arrow get all rows, because they have no total.
export function Export({ request, name, hash, q }: { request: Request; name: string; hash: string; q?: Query }) {
  const { act, error } = useAction()
  const isDefaultPage = q?.limit === empty.limit && q.kind !== "recent"
  const requestFor = (form: string) => isDefaultPage && form !== "json" ? { ...request, body: { ...request.body, limit: undefined } } : request
  return <span class="export">
    {t("Save as")} {forms.map(([form, type]) => <button key={form} type="button" onClick={() => act(() => download(requestFor(form), `${name}.${form}`, type))}>{form}</button>)}
    <CopyButton name="Copy link" text={() => location.href.split("#")[0] + hash} />
    <Trouble error={error} />
  </span>
}

export function Same({ q }: { q: Query }) {
  const [language, setLanguage] = useState("curl")
  const text = snippet(language, q)
  return <section class="same">
    <div class="bar"><h2>{t("The same query")}</h2><Tabs label={t("The same query")} value={language} change={setLanguage} options={languages} /><CopyButton name="Copy" text={() => text} /></div>
    <pre tabIndex={0} data-language={language}>{text}</pre>
  </section>
}
