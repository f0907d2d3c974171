// Staleness and several URLs, against servers whose state the tests set. Run by cmd/internal/e2e/api.
import assert from "node:assert/strict"
import { createServer } from "node:http"
import { describe, test } from "node:test"
import { setTimeout as sleep } from "node:timers/promises"
import { Client } from "kamaitachi"

/** Starts a server, which its applied index identifies. */
async function serve(t, applied_index, state = {}) {
  const node = { paths: [], ...state }
  const server = createServer(async ({ url }, response) => {
    node.paths.push(url)
    while (node.frozen && !response.closed) await sleep(10)
    if (node.code === "node_behind") response.setHeader("X-Kamaitachi-Stale", "1000")
    if (url === "/readyz?current") return response.writeHead(node.code === "node_behind" ? 503 : 200).end()
    if (url === "/api/v2/screen") await sleep(node.delay ?? 0)
    if (url !== "/api/v2/watch") return response.writeHead(node.status ?? 200).end(JSON.stringify({ applied_index }))
    let sent = node.code
    const send = (event, fields) => response.write(`event: ${event}\ndata: ${JSON.stringify({ applied_index, ...fields })}\n\n`)
    const status = () => ({ watch: "screen", stale: sent && { code: sent, since: 1000, message: "" } })
    send("page", { ...status(), heartbeat_ms: 500, data: [] })
    for (; !response.closed; await sleep(50)) {
      if (!node.frozen) send("heartbeat")
      if (sent === node.code) continue
      sent = node.code
      send("change", { ...status(), changes: [] })
    }
  })
  await new Promise(resolve => server.listen(0, "127.0.0.1", resolve))
  node.stop = () => server.close().closeAllConnections()
  t.after(node.stop)
  return Object.assign(node, { url: `http://127.0.0.1:${server.address().port}` })
}

const clientOf = (...nodes) => new Client({ url: nodes.map(node => node.url) })
const reader = async client => (await client.screen({})).applied_index

function watchOf(t, ...nodes) {
  const watch = clientOf(...nodes).watch({})
  t.after(() => watch.return())
  return async (index, code) => {
    const { value } = await watch.next()
    assert.deepEqual([value.applied_index, value.stale?.code], [index, code])
    return value
  }
}

describe("staleness", { concurrency: true, timeout: 60_000 }, () => {
  test("reads use a current server if there is one", async t => {
    const a = await serve(t, 1, { code: "node_behind" }), b = await serve(t, 2), client = clientOf(a, b)
    assert.deepEqual([await reader(client), await reader(client), a.paths.length], [2, 2, 1])
    b.stop()
    assert.equal(await reader(client), 1)
    a.stop()
    await assert.rejects(reader(client), { status: 0 })
    assert.throws(clientOf, TypeError)
  })

  test("a read leaves a server that hangs, but not one that computes", async t => {
    const frozen = await serve(t, 1, { frozen: true }), slow = await serve(t, 2, { delay: 5500 }), spare = await serve(t, 3)
    assert.deepEqual(await Promise.all([frozen, slow].map(first => reader(clientOf(first, spare)))), [3, 2])
  })

  test("a write is repeated only if it was not sent", async t => {
    const gone = await serve(t, 1), failing = await serve(t, 2, { status: 503 }), good = await serve(t, 3), client = clientOf(gone, failing, good)
    gone.stop()
    await assert.rejects(client.putRows({}), { status: 503 })
    assert.deepEqual(good.paths, [])
    assert.equal((await client.putRows({})).applied_index, 3)
    assert.equal(await reader(clientOf(failing, good)), 3)
  })

  test("a watch stays until another server is current", async t => {
    const a = await serve(t, 1), b = await serve(t, 2, { code: "node_behind" }), next = watchOf(t, a, b)
    for (a.code of [undefined, "feed_stopped", undefined, "node_behind"]) await next(1, a.code)
    while (b.paths.length === 0) await sleep(10)
    b.code = undefined
    await next(2)
    assert.deepEqual([a.paths, b.paths], [["/api/v2/watch"], ["/readyz?current", "/readyz?current", "/api/v2/watch"]])
  })

  test("a silent connection is reported until it resumes", async t => {
    const a = await serve(t, 1), next = watchOf(t, a), began = Math.floor(Date.now() / 1000)
    await next(1)
    a.frozen = true
    const { stale, changes } = await next(1, "disconnected")
    assert.ok(stale.since >= began && stale.since < Date.now() / 1000 - 1 && changes.length === 0)
    a.frozen = false
    await next(1)
  })

  test("a quick failover shows nothing, and a lost connection keeps an earlier time", async t => {
    const a = await serve(t, 1), b = await serve(t, 2), next = watchOf(t, a, b)
    await next(1)
    a.stop()
    await next(2)
    b.code = "feed_stopped"
    await next(2, b.code)
    b.stop()
    assert.equal((await next(2, "disconnected")).stale.since, 1000)
  })
})

test("a change without left_out clears that count", async t => {
  const event = (name, fields) => `event: ${name}\ndata: ${JSON.stringify({ watch: "screen", applied_index: 1, ...fields })}\n\n`
  const server = createServer((_, response) => response.write(event("page", { heartbeat_ms: 5000, left_out: 2, data: [] }) + event("change", { changes: [] })))
  await new Promise(resolve => server.listen(0, "127.0.0.1", resolve))
  t.after(() => server.close().closeAllConnections())
  const counts = []
  for await (const page of new Client({ url: `http://127.0.0.1:${server.address().port}` }).watch({})) {
    counts.push(page.left_out)
    if (page.changes) break
  }
  assert.deepEqual(counts, [2, undefined])
})
