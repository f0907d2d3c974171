// Tokens that expire, against a real node and gateway. Run by cmd/internal/e2e/api.
import assert from "node:assert/strict"
import { createHmac, randomUUID } from "node:crypto"
import { describe, test } from "node:test"
import { Client, KamaitachiError } from "kamaitachi"

const { node, gateway, secret, adminToken } = JSON.parse(process.env.CLUSTER)
const admin = new Client({ url: gateway, token: adminToken }), screen = { saved: "quotes" }
const expired = -3600, brief = 5, lasting = 3600 // lifetimes in seconds

function sign(seconds, sub = randomUUID()) {
  const claims = { sub, aud: "kamaitachi", screens: ["quotes"], history: ["quotes"], exp: Math.ceil(Date.now() / 1000) + seconds }
  const text = [{ alg: "HS256" }, claims].map(part => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".")
  return `${text}.${createHmac("sha256", secret).update(text).digest("base64url")}`
}

const tick = async () => (await admin.putRows({ table: "px", rows: [{ subject: "a", report_date: "2024-01-02", close: Math.random() }] })).applied_index
await admin.post("/api/v2/tables", [{ name: "px", cadence: "day", indicators: [{ id: "close" }], screens: [{ name: "quotes", columns: ["close"] }] }])
await tick()

/** Starts a watch whose first token expires soon, and reads its first page. */
async function expiringWatch(t, url, renew, options) {
  let getToken = () => sign(brief)
  const watch = new Client({ url, getToken: () => getToken() }).watch(screen, { ...options, signal: t.signal })
  await watch.next()
  getToken = renew
  return async wanted => {
    for (;;) {
      const { value } = await watch.next()
      if (wanted(value)) return value
    }
  }
}

describe("tokens", { concurrency: true, timeout: 120_000 }, () => {
  test("concurrent requests share a renewal", async t => {
    for (const token of [undefined, sign(expired)]) {
      const getToken = t.mock.fn(async () => sign(lasting)), client = new Client({ url: node, token, getToken })
      for (const { total } of await Promise.all(Array.from({ length: 5 }, () => client.screen(screen)))) assert.equal(total, 1)
      await assert.rejects(client.get("/api/v2/tables"), { status: 403 })
      await assert.rejects(client.request("/api/v2/screens/quotes", { headers: { authorization: "Bearer own" } }), { status: 401 })
      assert.equal(getToken.mock.callCount(), 1)
    }
  })

  test("a customer filters a screen and reads the history of its subject", async () => {
    const client = new Client({ url: gateway, token: sign(lasting) })
    assert.equal((await client.screen({ ...screen, filters: [{ column: "close", min: 2 }], select: ["close"] })).total, 0)
    const { columns, data, stale } = await client.history({ ...screen, subject: "a", adjusted: true })
    assert.deepEqual([columns, data.map(row => row.report_date), stale], [["close"], ["2024-01-02"], undefined])
    await assert.rejects(client.history({ ...screen, subject: "b" }), { status: 404 })
  })

  test("a delayed history is stale", async () => {
    const client = new Client({ url: node, fetch: async () => Response.json({ stale: { code: "data_late", since: 7 } }) })
    const { stale } = await client.history({ ...screen, subject: "a" })
    assert.deepEqual([stale.code, stale.since], ["data_late", 7])
  })

  test("a rejected request is repeated once", async t => {
    const token = sign(expired), send = t.mock.fn(fetch), client = new Client({ url: node, token, getToken: () => token, fetch: send })
    await assert.rejects(client.screen(screen), { status: 401 })
    await assert.rejects(client.watch(screen).next(), { status: 401 })
    assert.equal(send.mock.callCount(), 4)
  })

  test("an aborted request leaves the renewal to the others", async () => {
    const token = Promise.withResolvers(), stop = new AbortController(), client = new Client({ url: node, getToken: () => token.promise })
    const aborted = client.screen(screen, { signal: stop.signal }), other = client.screen(screen)
    stop.abort()
    await assert.rejects(aborted, { name: "AbortError" })
    token.resolve(sign(lasting))
    assert.equal((await other).total, 1)
  })

  test("a function that fails or hangs is called again", async () => {
    const attempts = [() => assert.fail("offline"), () => undefined, () => "<p>Sign in</p>", () => new Promise(() => {}), () => `${sign(lasting)}\n`]
    const client = new Client({ url: node, getToken: () => attempts.shift()() })
    for (const message of [/offline/, /not a token/, /not a token/, /10 seconds/]) await assert.rejects(client.screen(screen), { status: 0, message })
    assert.equal((await client.screen(screen)).total, 1)
  })

  for (const [name, url] of Object.entries({ node, gateway })) {
    test(`a watch of a ${name} outlasts its token`, async t => {
      let index = Infinity, written
      const renew = t.mock.fn(() => {
        written = tick().then(applied => index = applied).then(tick)
        return sign(lasting)
      })
      const until = await expiringWatch(t, url, renew, { retryFor: 0, onRetry: assert.ifError })
      await until(page => {
        assert.equal(page.stale, undefined)
        return page.applied_index > index
      })
      await written
      assert.equal(renew.mock.callCount(), 1)
    })
  }

  test("a watch is stale while the function fails, and backs off", async t => {
    const calls = []
    let isOnline = false
    const until = await expiringWatch(t, node, () => {
      calls.push(performance.now())
      return isOnline ? sign(lasting) : assert.fail("offline")
    })
    assert.equal((await until(page => page.stale)).stale.code, "disconnected")
    isOnline = true
    await until(page => !page.stale)
    for (let i = 1; i < calls.length; i++) assert.ok(calls[i] - calls[i - 1] >= Math.min(25 * 2 ** i, 1000), String(calls))
  })

  test("a watch ends when its user has signed out", async t => {
    const error = new KamaitachiError({ status: 401, detail: "signed out" })
    const until = await expiringWatch(t, node, () => Promise.reject(error))
    await assert.rejects(until(() => false), error)
  })

  test("without a function, a watch ends with its token", async () => {
    await assert.rejects(async () => {
      for await (const page of new Client({ url: node, token: sign(brief) }).watch(screen)) assert.equal(page.total, 1)
    }, { status: 401 })
  })
})
