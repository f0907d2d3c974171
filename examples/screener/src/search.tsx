// Finds a stock by its name or ticker.
import { useEffect, useState } from "preact/hooks"
import { client, explain } from "./cluster.js"
import { linkTo } from "./table.js"

export function Search() {
  const [text, setText] = useState(""), q = text.trim()
  const [result, setResult] = useState<{ q: string; found: { subject: string; name: string }[]; problem?: string }>()
  const [entered, setEntered] = useState(false) // Enter waits for the results of the text, unless the customer types on.
  function edit(next: string) {
    setText(next)
    setEntered(false)
  }
  useEffect(() => {
    if (!q) return setResult(undefined)
    const stop = new AbortController()
    client.get("/api/v2/subjects", { q, limit: 8 }, { signal: stop.signal }).then(
      ({ data }) => setResult({ q, found: data.filter(({ subject }) => subject.includes(":")) }), // currencies are subjects too
      error => stop.signal.aborted || setResult({ q, found: [], problem: explain(error) }))
    return () => stop.abort()
  }, [q])
  useEffect(() => {
    if (!entered || result?.q !== q || result.found.length === 0) return
    edit("")
    location.hash = linkTo(result.found[0].subject)
  }, [entered, result])
  return <search>
    <input type="search" aria-label="Find a stock" placeholder="Find a stock" maxLength={60} value={text}
      onInput={event => edit(event.currentTarget.value)} onKeyDown={event => event.key === "Enter" && !event.isComposing && setEntered(true)} />
    {result && <div>
      {result.found.map(({ subject, name }) => <a href={linkTo(subject)} onClick={() => edit("")}>{name} <small>{subject}</small></a>)}
      {result.found.length === 0 && <p>{result.problem ?? "No stock found."}</p>}
    </div>}
  </search>
}
