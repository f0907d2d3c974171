import assert from "node:assert/strict"
import { test } from "node:test"
import { Client } from "kamaitachi"

const header = "X-Kamaitachi-Min-Applied"

/** Returns a client that has written at index 7, and the header of each of its reads. */
async function writer(respond) {
  const sent = []
  const client = new Client({
    url: "http://server",
    fetch: async (url, init) => {
      if (url.endsWith("/rows")) return Response.json({}, { headers: { "X-Kamaitachi-Applied": "7" } })
      sent.push(init.headers[header])
      return Response.json({}, { headers: respond(init.headers[header], sent.length) })
    },
  })
  await client.putRows({})
  return { client, sent }
}

test("anyAge demands no index", async () => {
  const { client, sent } = await writer(index => ({ [header]: index }))
  await client.screen({}, { anyAge: true })
  await client.screen({})
  assert.deepEqual(sent, ["0", "7"])
})

test("an index that the cluster does not have is forgotten", async () => {
  const { client, sent } = await writer(() => ({ [header]: "2" }))
  await client.screen({})
  await client.screen({})
  assert.deepEqual(sent, ["7", "2"])
})

test("a response that ignores the header and lacks the write is an error", async () => {
  const { client } = await writer(() => ({ "X-Kamaitachi-Applied": "6" }))
  await assert.rejects(client.screen({}), { status: 502, message: /let proxies pass the header/ })
})
