// Run by cmd/internal/e2e/api, which starts the cluster and nginx.
import assert from "node:assert/strict"
import { createServer } from "node:http"
import { test } from "node:test"
import { Client, expr } from "kamaitachi"

const { proxy, plainProxy, nodes } = JSON.parse(process.env.CLUSTER)
const client = new Client({ url: proxy })
const keys = Array.from({ length: 300 }, (_, i) => `s${i}`)
const screen = { table: "px", columns: ["close", "volume"], sort: [{ of: "close" }], limit: 50 }
const subjectsOf = rows => rows.map(row => row.subject.subject)
const stats = async node => (await fetch(`${node.url}/stats`)).json()

async function until(done) {
  for (const deadline = Date.now() + 60_000; !(await done());) {
    assert.ok(Date.now() < deadline, `timed out: ${done}`)
    await new Promise(resolve => setTimeout(resolve, 10))
  }
}

// Moves all prices, and returns the index once every node has it.
async function tick() {
  const rows = keys.map(subject => ({ subject, report_date: "2024-01-02", close: Math.random(), volume: 7 }))
  const { applied_index } = await client.putRows({ table: "px", rows })
  for (const node of nodes) await until(async () => (await stats(node)).applied_index >= applied_index)
  return applied_index
}

async function pageAt(watch, index) {
  for (;;) {
    const { value } = await watch.next()
    if (value.applied_index >= index && !value.stale) return value
  }
}

await client.post("/api/v2/tables", [{ name: "px", cadence: "day", indicators: [{ id: "close" }, { id: "volume" }] }])
await tick()

test("a panel has its notices", async () => {
  const rows = [{ subject: "nobody", date: "2024-01-02" }, { subject: "s1", date: "2024-01-02" }]
  const { response, notices } = await client.panelWithNotices({ table: "px", columns: ["volume"], rows }, { format: "csv" })
  assert.deepEqual(notices.map(notice => notice.code), ["unknown_subjects"])
  assert.match(await response.text(), /,7\n$/)
})

test("values stay values", async () => {
  const total = async where => (await client.screen({ table: "px", where })).total
  assert.equal(await total(expr`subject = ${'x" or subject != "x'}`), 0)
  assert.equal(await total(expr`subject in ${["s1", "s2"]} and report_date = ${new Date("2024-01-02T12:00Z")}`), 2)
  assert.equal(await total(expr`${expr`volume = ${7} or ${true}`} and subject = ${"s1"}`), 1)
  for (const value of [undefined, NaN]) await assert.rejects(total(expr`close > ${value}`), TypeError)
  await assert.rejects(total(expr`subject = "${"s1"}"`), { status: 400, field: "params.p1_" })
  await assert.rejects(total("close > clos"), { name: "KamaitachiError", status: 400, field: "where", column: 9 })
  assert.deepEqual((await client.screen({ table: "px", universe: { subjects: [] } })).data, [])
  assert.equal((await client.get("/api/v2/subjects", { q: "s299" })).data[0].subject, "s299")
})

test("pages from different nodes show one moment", async () => {
  for (const pages of [client.pages(screen), client.snapshotPages({ table: "px", ids: ["close"], subjects: keys, limit: 50 })]) {
    const { data } = await client.screen({ ...screen, limit: -1 }), rows = []
    for await (const page of pages) {
      rows.push(...page.data)
      await tick()
    }
    assert.deepEqual(subjectsOf(rows), subjectsOf(data))
  }
})

for (const [name, url] of Object.entries({ proxy, plainProxy })) {
  test(`watches and exports pass ${name}`, async () => {
    const through = new Client({ url }), watch = through.watch(screen)
    await watch.next()
    for (let i = 0; i < 5; i++) {
      const page = await pageAt(watch, await tick())
      assert.deepEqual(page.data, (await client.screen(screen)).data)
      assert.ok(page.changes.every(c => !c.data || Object.keys(c.data).join() === "close"))
    }
    await watch.return()
    const csv = await (await through.request("/api/v2/export?table=px")).text()
    assert.equal(csv.match(/2024-01-02/g).length, keys.length)
  })
}

test("one stream has many watches, and ends with its signal", async () => {
  const stop = new AbortController(), seen = {}
  const watches = { top: { screen }, bad: { screen: { where: "nonsense > 0" } }, mine: { snapshot: { table: "px", ids: "close", subjects: ["s1"] } } }
  await assert.rejects(async () => {
    for await (const event of client.watchAll(watches, { signal: stop.signal })) {
      seen[event.watch] = event.error?.field ?? event.data.length
      if (Object.keys(seen).length === 3) stop.abort()
    }
  }, { name: "AbortError" })
  assert.deepEqual(seen, { top: 50, bad: "where", mine: 1 })
  await assert.rejects(client.watch(watches.bad.screen).next(), { status: 400 })
  await assert.rejects(client.screen(screen, { signal: stop.signal }), { name: "AbortError" })
})

test("a silent connection is replaced, until retryFor has passed", async t => {
  const resumed = []
  const server = createServer((request, response) => {
    if (resumed.push(request.headers["last-event-id"]) > 1) response.writeHead(502).end("<html>")
    else response.write('event: page\nid: 9\ndata: {"watch":"screen","heartbeat_ms":10,"data":[]}\n\n')
  })
  await new Promise(resolve => server.listen(0, "127.0.0.1", resolve))
  t.after(() => server.close().closeAllConnections())
  const watch = new Client({ url: `http://127.0.0.1:${server.address().port}` }).watch({}, { retryFor: 500 })
  await watch.next()
  await assert.rejects(watch.next(), { status: 502 })
  assert.deepEqual(resumed.slice(0, 2), [undefined, "9"])
})

test("a watch survives its node, and a cursor expires with it", async () => {
  await until(async () => await tick() && (await Promise.all(nodes.map(stats))).every(s => s.watchers === 0))
  let retries = 0
  const watch = client.watch(screen, { onRetry: () => retries++ }), { value: first } = await watch.next()
  const [serving] = nodes.splice((await Promise.all(nodes.map(stats))).findIndex(s => s.watchers === 1), 1)
  const { next } = await new Client({ url: serving.url }).screen({ ...screen, cursor: true })
  process.kill(serving.pid, "SIGKILL")

  assert.ok((await pageAt(watch, 0)).applied_index >= first.applied_index && retries > 0)
  let index
  await until(async () => (index = await tick().catch(error => assert.ok(error.status >= 500, error)))) // it may have been the master
  assert.deepEqual((await pageAt(watch, index)).data, (await client.screen(screen)).data)
  await watch.return()
  await assert.rejects(client.screen({ ...screen, cursor: next }), { status: 410 })
})
