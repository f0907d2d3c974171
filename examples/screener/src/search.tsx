// Finds a stock by its name or ticker.
import { useEffect, useState } from "preact/hooks"
import { client, explain } from "./cluster.js"
import { linkTo } from "./table.js"

export function Search() {
  const [text, setText] = useState(""), q = text.trim()
  const [result, setResult] = useState<{ q: string; found: { subject: string; name: string }[]; problem?: string }>()
  useEffect(() => {
    if (!q) return setResult(undefined)
    const stop = new AbortController()
    client.get("/api/v2/subjects", { q, limit: 8 }, { signal: stop.signal }).then(
      ({ data }) => setResult({ q, found: data.filter(({ subject }) => subject.includes(":")) }), // currencies are subjects too
      error => stop.signal.aborted || setResult({ q, found: [], problem: explain(error) }))
    return () => stop.abort()
  }, [q])
  function openFirst() {
    if (result?.q !== q || result.found.length === 0) return
    setText("")
    location.hash = linkTo(result.found[0].subject)
  }
  return <search>
    <input type="search" aria-label="Find a stock" placeholder="Find a stock" maxLength={60} value={text}
      onInput={event => setText(event.currentTarget.value)} onKeyDown={event => event.key === "Enter" && !event.isComposing && openFirst()} />
    {result && <div>
      {result.found.map(({ subject, name }) => <a href={linkTo(subject)} onClick={() => setText("")}>{name} <small>{subject}</small></a>)}
      {result.found.length === 0 && <p>{result.problem ?? "No stock found."}</p>}
    </div>}
  </search>
}
