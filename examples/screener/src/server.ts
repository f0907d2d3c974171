// The service: it serves the page, and runs the page's screens on the cluster.
import { once } from "node:events"
import { readFile } from "node:fs/promises"
import { createServer, type ServerResponse } from "node:http"
import type { AddressInfo } from "node:net"
import { KamaitachiError, type Row } from "kamaitachi"
import { client } from "./cluster.js"
import { results, watchlist } from "./screens.js"

export interface Rows { data: Row[]; total: number; next?: string; delayedSince?: number }
export interface Problem { status: number; message: string; column?: number }

/** Users see the errors that they can correct. Others may name hosts and accounts, and go to the log. */
function problemOf(error: unknown): Problem {
  if (error instanceof KamaitachiError && (error.field === "where" || [400, 410, 413].includes(error.status))) {
    return { status: error.status, message: error.message, column: error.field === "where" ? error.column : undefined }
  }
  console.error(String(error))
  return { status: 503, message: "Market data is unavailable." }
}

type Route = (response: ServerResponse, form: URLSearchParams, signal: AbortSignal) => Promise<unknown>

const json = (response: ServerResponse, body: unknown, status = 200) =>
  response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(body))

const file = (path: string, type: string): Route => async response =>
  response.setHeader("Content-Type", `${type}; charset=utf-8`).end(await readFile(new URL(path, import.meta.url)))

const sectors: Route = async (response, _, signal) => {
  const { data } = await client.get("/api/v2/values", { of: "tag.sector", limit: -1 }, { signal })
  json(response, data.map(({ value }) => value))
}

/** One page of the results. All pages of a cursor show the same moment. */
const page: Route = async (response, form, signal) => {
  const { data, total, next } = await client.screen({ ...results(form), cursor: form.get("cursor") || true }, { signal })
  json(response, { data, total, next } satisfies Rows)
}

/** The first page and the watchlist after each change, as Server-Sent Events. The browser reconnects if they end. */
const live: Route = async (response, form, signal) => {
  const watches = { results: { screen: results(form) }, watchlist: { screen: watchlist(form) } }
  const send = (event: string, body: Rows | Problem) => response.write(`event: ${event}\ndata: ${JSON.stringify(body)}\n\n`)
  response.writeHead(200, { "Content-Type": "text/event-stream", "X-Accel-Buffering": "no" })
  const heartbeat = setInterval(() => response.write("event: heartbeat\ndata: {}\n\n"), 5000) // lets the page notice a silent connection
  try {
    for await (const event of client.watchAll(watches, { signal, retryFor: Infinity, onRetry: error => console.error(String(error)) })) {
      const body = event.error ? problemOf(event.error) : { data: event.data, total: event.total, delayedSince: event.stale?.since }
      if (!send(event.watch, body)) await once(response, "drain", { signal }) // the node skips states for a slow reader
      if ("status" in body && body.status === 503) break
    }
  } catch (error) {
    if (!signal.aborted) send("results", problemOf(error))
  }
  clearInterval(heartbeat)
  response.end()
}

const routes = new Map<string, Route>([
  ["/", file("../index.html", "text/html")], ["/style.css", file("../style.css", "text/css")], ["/page.js", file("page.js", "text/javascript")],
  ["/status.js", file("status.js", "text/javascript")], ["/api/sectors", sectors], ["/api/page", page], ["/api/live", live],
])

const server = createServer(async (request, response) => {
  const closed = new AbortController()
  response.on("close", () => closed.abort())
  response.setHeader("Content-Security-Policy", "default-src 'self'").setHeader("Cache-Control", "no-store")
  try {
    const { pathname, searchParams } = new URL(request.url!, "http://localhost"), route = routes.get(pathname)
    if (route) await route(response, searchParams, closed.signal)
    else response.writeHead(404).end()
  } catch (error) {
    if (closed.signal.aborted) return
    const problem = problemOf(error)
    json(response, problem, problem.status)
  }
})

server.listen(Number(process.env.PORT ?? 3000), "127.0.0.1", () => {
  console.log(`Screener: http://127.0.0.1:${(server.address() as AddressInfo).port}/`)
})
