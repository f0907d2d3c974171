// Dates in requests, in zones on both sides of UTC. Run by cmd/internal/e2e/api.
import assert from "node:assert/strict"
import { createServer } from "node:http"
import { json } from "node:stream/consumers"
import { test } from "node:test"
import { Client, expr } from "kamaitachi"

for (const zone of ["Asia/Shanghai", "America/New_York"]) {
  test(`a midnight in ${zone} is its day`, async t => {
    process.env.TZ = zone
    const server = createServer(async (request, response) => response.end(JSON.stringify(await json(request))))
    await new Promise(resolve => server.listen(0, "127.0.0.1", resolve))
    t.after(() => server.close().closeAllConnections())
    const echo = new Client({ url: `http://127.0.0.1:${server.address().port}` })

    const instants = ["2024-01-09T00:00:00.000Z", "2024-01-09T22:30:00.000Z"]
    const dates = [new Date(2024, 0, 9), ...instants.map(text => new Date(text))]
    const { rows } = await echo.putRows({ table: "px", rows: dates.map(report_date => ({ subject: "a", report_date, close: 1 })) })
    assert.deepEqual(rows.map(row => row.report_date), ["2024-01-09", ...instants])
    const { params } = await echo.screen({ where: expr`report_date in ${dates}` })
    assert.deepEqual(Object.values(params), [dates.map(() => ({ date: "2024-01-09" }))])
  })
}
