// Finds a stock by its name or ticker.
import { useEffect, useState } from "preact/hooks"
import { client, explain } from "./cluster.js"
import { linkTo } from "./table.js"

export function Search() {
  const [text, setText] = useState(""), q = text.trim()
  const [result, setResult] = useState<{ found: { subject: string; name: string }[]; problem?: string }>()
  useEffect(() => {
    if (!q) return setResult(undefined)
    const stop = new AbortController()
    client.get("/api/v2/subjects", { q, limit: 8 }, { signal: stop.signal }).then(
      ({ data }) => setResult({ found: data.filter(({ subject }) => subject.includes(":")) }), // currencies are subjects too
      error => stop.signal.aborted || setResult({ found: [], problem: explain(error) }))
    return () => stop.abort()
  }, [q])
  return <search>
    <input type="search" aria-label="Find a stock" placeholder="Find a stock" maxLength={60} value={text} onInput={event => setText(event.currentTarget.value)} />
    {result && <div>
      {result.found.map(({ subject, name }) => <a href={linkTo(subject)} onClick={() => setText("")}>{name} <small>{subject}</small></a>)}
      {result.found.length === 0 && <p>{result.problem ?? "No stock found."}</p>}
    </div>}
  </search>
}
