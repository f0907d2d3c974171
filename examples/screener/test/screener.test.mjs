// The page in a real browser behind nginx, compared with PostgreSQL. Run it with make example-test.
import assert from "node:assert/strict"
import { after, test } from "node:test"
import { chromium } from "playwright-core"
import { denotes, matches, rows } from "./compare.mjs"
import { deploy, eventually, serve, sh, sql, stopAll, stopService, trustFlag, url } from "./deployment.mjs"

const { nodes, feeders, master } = await deploy()
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: [trustFlag()] })
after(async () => {
  stopAll()
  await browser.close()
})

let page

async function open(t, view = "screener") {
  const own = await browser.newPage()
  page = own
  page.setDefaultTimeout(90_000)
  page.on("pageerror", assert.ifError)
  t.after(() => own.close())
  await page.goto(`${url}#${view}`)
}

const listed = "id, key, name, status, currency, report_date, close, return_1d, market_cap_usd, pe, revenue_growth, net_margin, sector, next_earnings"
const stocks = (where, order = "name") => rows(`SELECT ${listed} FROM stock WHERE ${where} ORDER BY ${order}, key`)
const ranking = (where = "true", order = "market_cap_usd DESC") => stocks(`status != 'delisted' AND ${where}`, `${order} NULLS LAST`)

// It keeps quoted_at, so that the trading day does not change.
const multiplyPrice = ({ id }, factor) => sql(`UPDATE latest_quote SET last = last * ${factor} WHERE listing_id = ${id}`)

const shows = (section, expected) => matches(page.locator(`#${section} tbody tr`), expected)
const hasText = (selector, pattern) => eventually(async () => assert.match(await page.locator(selector).textContent(), pattern))
const says = pattern => hasText("#results .problem", pattern)
const hasStatus = pattern => hasText("#status", pattern)
const delayed = /^Delayed since .*\d\d:\d\d$/
const screenshot = suffix => process.env.SCREENSHOT && page.screenshot({ path: process.env.SCREENSHOT.replace(/\.png$/, `${suffix}.png`), fullPage: true })
const click = name => page.getByRole("button", { name, exact: true }).first().click()
const fill = (label, text) => page.getByLabel(label, { exact: true }).fill(text)
const addFilter = label => page.getByLabel("Add a filter").selectOption({ label })
const go = view => page.goto(`${url}#${view}`)
const views = ["movers", "screener", "watchlist", "stock?subject=XSHG:S00003"]

async function showsRanking(where, order) {
  const all = ranking(where, order)
  assert.ok(all.length > 0, where)
  await shows("results", all.slice(0, 25))
  await hasText("#results h2", new RegExp(` of ${all.length}$`))
}

async function showsMovers(where = "true") {
  const traded = `${where} AND status = 'listed' AND volume > 0 AND (mic, report_date) IN (SELECT mic, max(report_date) FROM stock GROUP BY mic)`
  await shows("gainers", stocks(`${traded} AND return_1d >= 0.00005`, "return_1d DESC").slice(0, 10))
  await shows("losers", stocks(`${traded} AND return_1d <= -0.00005`, "return_1d").slice(0, 10))
}

async function showsStock(id) {
  const [stock] = rows(`SELECT * FROM stock WHERE id = ${id}`)
  await matches(page.locator("#quote, #figures"), [stock, stock])
  await shows("statements", rows(`SELECT *, '${stock.currency}' AS currency FROM quarter WHERE listing_id = ${id} AND age <= 8 ORDER BY age`))
  await shows("peers", ranking(`sector = '${stock.sector}' AND id != ${id}`).slice(0, 6))
  await click("2Y")
  const closes = rows(`SELECT close FROM price WHERE listing_id = ${id} ORDER BY day`).map(row => row.close)
  const high = Math.max(...closes), low = Math.min(...closes)
  await eventually(async () => {
    const axis = await page.locator(".axis small").allTextContents(), points = (await page.locator("polyline").getAttribute("points")).split(" ")
    assert.ok(denotes(axis[0], "close", { ...stock, close: high }) && denotes(axis[2], "close", { ...stock, close: low }), `${axis}: ${low} to ${high}`)
    assert.equal(points.length, closes.length)
    points.forEach((point, i) => assert.ok(Math.abs(high - point.split(",")[1] / 100 * (high - low) - closes[i]) < 1e-6, `point ${i}`))
  })
}

/** Moves a company from the second page to the top, and waits until the page shows that. */
async function reorder() {
  const all = ranking()
  multiplyPrice(all[30], 1.1 * all[0].market_cap_usd / all[30].market_cap_usd)
  await showsRanking()
}

/** Returns the number of watchers on each node. */
function watchers() {
  const stats = sh('. cluster/app.env; curl -sSf --cacert cluster/ca.pem --oauth2-bearer "$(cat cluster/monitor.token)" "{$KAMAITACHI_URLS}/stats"')
  return [...stats.matchAll(/"watchers": *(\d+)/g)].map(match => Number(match[1]))
}

test("feeds.ini is what feed init proposes, with its two changes", () => {
  const settings = text => text.split("\n").filter(line => line && !line.startsWith(";"))
  const proposed = sh("cat proposed.ini")
  assert.deepEqual(settings(sh("cat feeds.ini").replace(/, (i\.)?next_earnings|^archive = .*/gm, "")), settings(proposed))
})

test("the formulas are those of the library", () => {
  const difference = sh(". cluster/admin.env; kamaitachi catalog library valuation returns range rsi margins growth -replace | kamaitachi catalog apply -dry-run - 2>&1")
  assert.match(difference, /^\+ formula daily_bar.ps$/m)
  assert.doesNotMatch(difference, /^~/m)
})

test("every view shows price and change without scrolling, also at 390 pixels", async t => {
  await open(t)
  for (const { key } of ranking().slice(0, 5)) await click(`Watch ${key}`)
  for (const width of [1280, 390]) {
    await page.setViewportSize({ width, height: 844 })
    for (const view of views) {
      await go(view)
      await eventually(async () => {
        assert.ok(await page.locator("[aria-busy=false]").count() > 0 && await page.locator("[aria-busy=true]").count() === 0)
        const margins = await page.locator("[data-column=close], [data-column=return_1d]").evaluateAll(cells =>
          cells.map(cell => cell.closest("section, main").getBoundingClientRect().right - cell.getBoundingClientRect().right))
        assert.ok(margins.length >= 10 && margins.every(margin => margin >= 0), `${view}: ${margins}`)
        assert.equal(await page.locator("html").evaluate(html => html.scrollWidth), width, view)
      })
      await screenshot(`-${view.split("?")[0]}-${width}`)
    }
  }
})

test("movers follow quotes, halts, and the trading day of each exchange", async t => {
  await open(t, "movers")
  await showsMovers()
  multiplyPrice({ id: 7 }, 1.3)
  await hasText("#gainers tbody tr:first-child", /XNYS:S00007/)
  sql("UPDATE listing SET status = 'halted' WHERE id = 7")
  await showsMovers()
  sql("UPDATE listing SET status = 'listed' WHERE id = 7")

  // Shanghai opens after the holiday, and one stock has traded so far.
  sql(`BEGIN; INSERT INTO daily_bar SELECT listing_id, '2023-12-29', last, volume FROM latest_quote WHERE listing_id = 6;
    UPDATE latest_quote SET last = last * 1.09, quoted_at = '2024-01-02 09:30+08' WHERE listing_id = 6; COMMIT`)
  await click("Shanghai")
  await shows("gainers", stocks("id = 6"))
  await shows("losers", [])
  await click("Frankfurt")
  await showsMovers("mic = 'XETR'")
})

test("halted and delisted stocks say so, with the date of their price", async t => {
  const expected = stocks("id IN (10, 14)")
  assert.deepEqual(expected.map(stock => stock.status).sort(), ["delisted", "halted"])
  await open(t)
  for (const { id, key } of expected) {
    await go(`stock?subject=${key}`)
    await showsStock(id)
    await click(`Watch ${key}`)
  }
  await go("watchlist")
  await shows("watchlist", expected)
})

test("the customer adds filters of each kind, and chooses columns and the order", async t => {
  await open(t)
  await showsRanking()
  await fill("P/E from", "5")
  await fill("P/E to", "4")
  await hasText(".filter .problem", /^Not applied/)
  await fill("P/E to", "40")
  let where = "pe BETWEEN 5 AND 40"
  await showsRanking(where)
  for (const title of ["Market cap (USD)", "Net margin", "Sector", "Next earnings"]) await addFilter(title)
  await page.getByLabel("Market cap (USD) from").pressSequentially("1.5")
  await fill("Net margin from", "5")
  await showsRanking(where += " AND market_cap_usd >= 1.5e9 AND net_margin >= 0.05")
  await page.getByLabel("Next earnings from").pressSequentially("01152024")
  await fill("Next earnings to", "2024-02-14")
  await showsRanking(where += " AND next_earnings BETWEEN '2024-01-15' AND '2024-02-14'")
  for (const sector of ["Energy", "Health care", "Utilities"]) await click(sector)
  await showsRanking(where += " AND sector IN ('Energy', 'Health care', 'Utilities')")
  await fill("Company contains", "OR")
  await showsRanking(`${where} AND name ILIKE '%or%'`)
  await click("Remove Company")

  await page.getByText("Columns").click()
  for (const title of ["P/E", "Revenue growth", "Next earnings"]) await click(title)
  await page.locator("thead").getByText("Next earnings").click()
  await showsRanking(where, "next_earnings")
  await screenshot("-filters")
  await page.reload()
  await showsRanking(where, "next_earnings")
  assert.deepEqual(await page.locator("th").allTextContents(), ["", "Company", "Price", "Change", "Market cap (USD)", "Sector", "Next earnings"])
  await fill("Market cap (USD) from", "1000000")
  await hasText("#results", /No stock passes/)
})

test("a filter includes a value on its bound, and zero has no sign", async t => {
  await open(t)
  await addFilter("Volume")
  sql("UPDATE latest_quote SET volume = 256100 WHERE listing_id = 7")
  for (const bound of ["from", "to"]) await fill(`Volume ${bound}`, "256.1")
  await showsRanking("volume = 256100")
  const [{ key }] = stocks("revenue_growth BETWEEN -0.0005 AND 0")
  await go(`stock?subject=${key}`)
  await hasText("#figures [data-column=revenue_growth]", /^0\.0%$/)
})

test("Enter opens the first match of a search, and another view ends the search", async t => {
  await open(t)
  await fill("Find a stock", "S00023")
  await hasText("search", /XETR:S00023/)
  await page.keyboard.press("Enter")
  await hasText("#quote", /XETR:S00023/)
  await fill("Find a stock", "S0002")
  await hasText("search", /S0002/)
  await page.getByRole("link", { name: "Movers" }).click()
  await hasText("search", /^$/)
})

test("Enter waits for the results of a search, unless the customer types on", async t => {
  await open(t, "movers")
  for (const [more, selector, expected] of [["3", "search", /XETR:S00023/], ["", "#quote", /:S0002\d/]]) {
    const { promise: released, resolve: release } = Promise.withResolvers()
    await page.route("**/api/v2/subjects?*", route => released.then(() => route.continue()))
    await fill("Find a stock", "S0002")
    await page.keyboard.press("Enter")
    await page.keyboard.type(more)
    release()
    await hasText(selector, expected)
    assert.equal(page.url().includes("#stock"), !more)
    await page.unrouteAll({ behavior: "ignoreErrors" })
  }
})

test("a quote of 0 is no price", async t => {
  const [{ key, name, close }] = stocks("id = 7"), setQuote = last => sql(`UPDATE latest_quote SET last = ${last} WHERE listing_id = 7`)
  const [previous] = rows("SELECT close, 'USD' AS currency FROM price WHERE listing_id = 7 ORDER BY day DESC OFFSET 1 LIMIT 1")
  await open(t, `stock?subject=${key}`)
  await showsStock(7)
  t.after(() => setQuote(close))
  setQuote(0)
  for (const column of ["close", "return_1d"]) await hasText(`#quote [data-column=${column}]`, /^–$/)
  await hasText("#figures [data-column=price_usd]", /^–$/)
  assert.ok(denotes(await page.locator("figcaption b").textContent(), "close", previous))
  assert.doesNotMatch(await page.locator("#chart").textContent(), /\$0\.00|-100/)

  await go("screener")
  await fill("Company contains", name)
  await hasText("#results tbody", new RegExp(`^.${name}${key}–`))
  await addFilter("Price (USD)")
  await fill("Price (USD) to", "1000000")
  await hasText("#results", /No stock passes/)
  setQuote(close)
  await shows("results", stocks("id = 7"))
})

test("a bar of 0 is left out of the chart", async t => {
  const bar = "listing_id = 7 AND trade_date = '2023-12-20'", close = sql(`SELECT close FROM daily_bar WHERE ${bar}`)
  const points = async () => (await page.locator("polyline").getAttribute("points")).split(" ").length
  await open(t, "stock?subject=XNYS:S00007")
  const before = await points()
  t.after(() => sql(`UPDATE daily_bar SET close = ${close} WHERE ${bar}`))
  sql(`UPDATE daily_bar SET close = 0 WHERE ${bar}`)
  await eventually(async () => {
    await page.reload()
    assert.equal(await points(), before - 1)
  })
})

test("Back returns to the same rows, position, exchange and period", async t => {
  const position = () => page.evaluate(() => globalThis.scrollY)
  async function leaveAndReturn(section, showsSame) {
    const link = page.locator(`#${section} tbody a`).last()
    await link.scrollIntoViewIfNeeded()
    const top = await position(), name = await link.textContent()
    assert.ok(top > 0)
    await link.click()
    await hasText("#quote h1", new RegExp(name))
    assert.equal(await position(), 0)
    await page.goBack()
    await showsSame()
    assert.equal(await position(), top)
  }
  await open(t, "movers")
  await page.setViewportSize({ width: 390, height: 600 })
  await click("Frankfurt")
  await showsMovers("mic = 'XETR'")
  await leaveAndReturn("losers", () => showsMovers("mic = 'XETR'"))

  const all = ranking()
  await go("screener")
  await showsRanking()
  await page.getByRole("link", { name: "Screener" }).click() // A link to the current view replaces its entry in the history.
  await click("Show more")
  await shows("results", all.slice(0, 50))
  await leaveAndReturn("results", () => shows("results", all.slice(0, 50)))
  await hasStatus(/^Paused$/)
  await click("Show more")
  await shows("results", all.slice(0, 75))

  await go("stock?subject=XSHG:S00003")
  await showsStock(3)
  await leaveAndReturn("peers", async () => {
    await page.locator("polyline").waitFor()
    await page.locator("#peers tbody a").last().waitFor()
    await hasText("#chart [aria-pressed=true]", /^2Y$/)
  })
})

test("quotes and exchange rates reorder the screener", async t => {
  await open(t)
  await showsRanking()
  await reorder()
  sql("UPDATE fx_rate SET usd = usd * 1.5 WHERE currency = 'CNY' AND rate_date = '2023-12-29'")
  await showsRanking()
})

test("a stock's page follows a quote, a split and a restatement", async t => {
  assert.equal(sql("SELECT ratio FROM stock_split WHERE listing_id = 23"), "1.5")
  await open(t, "stock?subject=XSHG:S00003") // it split between the end of a quarter and its filing
  await showsStock(3)
  await fill("Find a stock", "S00023")
  await page.locator("search").getByText("XETR:S00023").click()
  await showsStock(23)
  multiplyPrice({ id: 23 }, 1.05)
  await showsStock(23)
  sql("BEGIN; INSERT INTO stock_split VALUES (23, '2023-12-29', 4); UPDATE latest_quote SET last = last / 4 WHERE listing_id = 23; COMMIT")
  await showsStock(23)
  sql(`INSERT INTO financial_statement SELECT issuer_id, period_end, '2023-12-28', revenue * 0.9, net_income * 0.8, eps * 0.8, shares, equity, assets
    FROM financial_statement WHERE issuer_id = 23 ORDER BY period_end DESC, filed_at DESC LIMIT 1`)
  await showsStock(23)
})

test("a watchlist follows quick clicks and quotes", async t => {
  const top = ranking().slice(0, 10)
  await open(t)
  for (const { key } of top) await click(`Watch ${key}`)
  await go("watchlist")
  await page.reload()
  for (const { key } of top.slice(1)) await click(`Watch ${key}`)
  multiplyPrice(top[0], 1.1)
  await shows("watchlist", stocks(`id = ${top[0].id}`))
  await hasStatus(/^Live$/)
})

test("a starred stock stays in the watchlist when its ticker changes", async t => {
  const [, renamed, other] = ranking(), both = `id IN (${renamed.id}, ${other.id})`, key = renamed.key.replace(/:.*/, ":RENAMED")
  await open(t)
  for (const stock of [renamed, other]) await click(`Watch ${stock.key}`)
  await go("watchlist")
  await shows("watchlist", stocks(both))
  sql(`UPDATE listing SET ticker = 'RENAMED' WHERE id = ${renamed.id}`)
  await hasText("#watchlist", new RegExp(key))
  multiplyPrice(renamed, 1.05)
  await shows("watchlist", stocks(both))
  await eventually(async () => assert.deepEqual(JSON.parse(await page.evaluate(() => localStorage.watchlist)), [key, other.key]))
  await page.reload()
  await shows("watchlist", stocks(both))

  // A browser that was closed during the change has the former ticker, in its watchlist and in a bookmark.
  await page.evaluate(keys => localStorage.watchlist = JSON.stringify(keys), [renamed.key, other.key])
  await page.reload()
  await shows("watchlist", stocks(both))
  await go(`stock?subject=${renamed.key}`)
  await hasText("main h1", new RegExp(`★.*${key}`))
})

test("a watchlist keeps deleted keys, a new listing has a page, and text stays text", async t => {
  const name = '<img src=x onerror=alert(1)>") or (name != "$x', [, deleted, other] = ranking()
  await open(t)
  for (const { key } of [deleted, other]) await click(`Watch ${key}`)
  await go("watchlist")
  sql(`BEGIN; UPDATE issuer SET name = '${name}' WHERE id = ${other.id}; UPDATE issuer SET fiscal_year_end = 11 WHERE id = 60;
    UPDATE listing SET deleted_at = now() WHERE id = ${deleted.id};
    INSERT INTO issuer (name, sector_id) VALUES ('Newcomer', 1);
    INSERT INTO listing (issuer_id, exchange_id, ticker, currency) SELECT currval('issuer_id_seq'), id, 'NEW', 'USD' FROM exchange WHERE mic = 'XNYS';
    INSERT INTO latest_quote VALUES (lastval(), 12, 100, '2023-12-29 11:00-05'); COMMIT`)
  await shows("watchlist", [{ ...other, name }, { key: deleted.key }])
  await screenshot("-absent")
  await click(`Watch ${deleted.key}`)
  await shows("watchlist", [{ ...other, name }])
  await go(`stock?subject=${deleted.key}`)
  await hasText("main", /no data for this ticker/)
  await go("stock?subject=XNYS:NEW")
  await hasText("main", /Newcomer.*\$12\.00.*No earlier prices.*No statements yet/)
  await hasStatus(/^Live$/)
  await go("screener")
  await fill("Company contains", name)
  await shows("results", [{ ...other, name }])
  assert.equal(await page.locator("img").count(), 0)
  const subjects = '. cluster/app.env; curl -sSf --cacert cluster/ca.pem --oauth2-bearer "$KAMAITACHI_TOKEN" "${KAMAITACHI_URLS%%,*}/api/v2/subjects?q=S00060"'
  await eventually(() => assert.match(sh(subjects), /"fiscal_year_end": *11/))
})

test("pages neither repeat nor lose rows while prices move", async t => {
  const all = ranking("mic = 'XNYS'")
  await open(t)
  await addFilter("Exchange")
  await click("New York")
  await showsRanking("mic = 'XNYS'")
  for (let pages = 2; pages <= Math.ceil(all.length / 25); pages++) {
    await click("Show more")
    await shows("results", all.slice(0, 25 * pages))
    multiplyPrice(all[pages], 0.01) // with offsets, it would appear again
    const changed = `kamaitachi screen -table daily_bar 'close < ${all[pages].close / 2}' -subjects ${all[pages].key} -o csv`
    await eventually(() => assert.match(sh(`. cluster/admin.env; ${changed}`), /XNYS/))
  }
  assert.ok(await page.getByText("Show more").isHidden())
  await hasStatus(/^Paused$/)
  await click("Resume")
  await showsRanking("mic = 'XNYS'")
})

test("every view says that it is delayed while a calendar expects data", async t => {
  const setCalendars = calendars => sh(". cluster/admin.env; kamaitachi catalog apply -", `tables: {daily_bar: {calendars: ${calendars}}}`)
  await open(t)
  t.after(() => setCalendars("none"))
  for (const [calendars, status] of [['{all: {zone: UTC, due: "18:00"}}', delayed], ["none", /^Live$/]]) {
    setCalendars(calendars)
    await hasStatus(status)
    for (const view of views) {
      await go(view)
      await page.reload()
      await hasStatus(status)
    }
  }
})

test("a stock's page is delayed if only its history is", async t => {
  await open(t, "movers")
  const stale = { code: "node_behind", since: 1700000000, message: "the data may be delayed" }
  const late = { json: { data: [], stale }, headers: { "Kamaitachi-Delayed": "node_behind; since=1700000000" } } // as from another node than the watch's
  for (const [key, response] of [["XNYS:S00001", late], ["XETR:S00002", { status: 404 }]]) { // as from an nginx without the route
    await page.route("**/api/v2/history", route => route.fulfill(response))
    await go(`stock?subject=${key}`)
    await hasStatus(delayed)
    await page.unrouteAll()
    await hasStatus(/^Live$/)
  }
})

test("a stock's page keeps its chart and statements while history fails", async t => {
  await open(t, "stock?subject=XSHG:S00003")
  await showsStock(3)
  await page.route("**/api/v2/history", route => route.fulfill({ status: 404 }))
  for (const section of ["chart", "statements"]) await hasText(`#${section} .problem`, /unavailable/)
  await hasStatus(delayed)
  await showsStock(3)
})

test("an expired cursor is explained", async t => {
  await open(t)
  await click("Show more")
  await page.getByText("50 of ").waitFor()
  await page.route("**/api/v2/screen", route => route.fulfill({ status: 410 })) // a real expiry takes five minutes
  await click("Show more")
  await says(/expired/)
  await click("Resume")
  await showsRanking()
})

test("a closed page or view leaves no watch", async t => {
  await open(t, "movers")
  await eventually(() => assert.equal(watchers().reduce((a, b) => a + b), 2))
  await go("screener")
  await showsRanking()
  await eventually(() => assert.equal(watchers().reduce((a, b) => a + b), 1))
  await page.close()
  await eventually(() => assert.deepEqual(watchers(), [0, 0, 0]))
})

test("nginx serves only customers, and only their screens", () => {
  const curl = "curl -sS --cacert cluster/ca.pem", customer = sh(`${curl} -X POST ${url}token`), admin = sh(". cluster/admin.env; echo $KAMAITACHI_TOKEN")
  const status = (token, request) => Number(sh(`${curl} -o /dev/null -w '%{http_code}' --oauth2-bearer ${token} ${url}${request}`))
  assert.equal(status(customer, "api/v2/screens/screener"), 200)
  assert.equal(status(customer, `api/v2/screen -H 'Content-Type: application/json' -d '{"table":"daily_bar"}'`), 403)
  for (const [saved, expected] of [["chart", 200], ["screener", 403]]) {
    assert.equal(status(customer, `api/v2/history -H 'Content-Type: application/json' -d '{"saved":"${saved}","subject":"XNYS:S00001"}'`), expected)
  }
  assert.equal(status(admin, "api/v2/screens/screener"), 401)
  for (const path of ["api/v2/tables", "api/v2/export", "metrics", "stats", "console/"]) assert.equal(status(admin, path), 404, path)
})

test("the page recovers from a wrong secret", async t => {
  sh(`echo ${"wrong".repeat(8)} > wrong.secret`)
  await serve("JWT_SECRET_FILE=wrong.secret")
  t.after(() => serve())
  await open(t)
  await says(/^Market data is unavailable\.$/)
  await hasStatus(/^Not connected$/)
  sh("(echo '# a comment'; echo; cat cluster/jwt.secret) > wrong.secret")
  await showsRanking()
  await hasStatus(/^Live$/)
})

test("watches and cursors outlast their token, and are delayed only without a new token", async t => {
  await serve("TOKEN_SECONDS=6")
  t.after(() => serve())
  await open(t)
  await hasStatus(/^Live$/)
  const shown = await page.locator("#status").evaluateHandle(status => {
    const texts = []
    new globalThis.MutationObserver(() => texts.push(status.textContent)).observe(status, { childList: true, characterData: true, subtree: true })
    return texts
  })
  await page.waitForResponse(`${url}token`)
  await reorder()
  await click("Show more")
  await shows("results", ranking().slice(0, 50))
  await page.waitForResponse(`${url}token`)
  await click("Show more")
  await shows("results", ranking().slice(0, 75))
  assert.deepEqual(await shown.jsonValue(), ["Paused"])
  await click("Resume")

  await stopService()
  await hasStatus(delayed)
  await serve()
  await hasStatus(/^Live$/)
})

test("nginx passes over a node that hangs", async t => {
  const slave = nodes[(await master() + 1) % nodes.length]
  slave.kill("SIGSTOP")
  t.after(() => slave.kill("SIGCONT"))
  await open(t)
  for (const max of ["10", "20", "30"]) { // the nodes take turns
    await fill("P/E to", max)
    await showsRanking(`pe <= ${max}`)
  }
})

test("during an outage, no list shows the rows of another exchange or filter", async t => {
  const signal = name => nodes.forEach(node => node.kill(name))
  t.after(() => signal("SIGCONT"))
  await open(t, "movers")
  await click("New York")
  await showsMovers("mic = 'XNYS'")
  signal("SIGSTOP")
  await click("Frankfurt")
  await hasText("main [aria-pressed=true]:not(.star)", /^Frankfurt$/)
  assert.equal(await page.locator("tbody tr").count(), 0)
  await hasText("#gainers .problem", /unavailable/)
  signal("SIGCONT")
  await showsMovers("mic = 'XETR'")

  await go("screener")
  await showsRanking()
  signal("SIGSTOP")
  await fill("P/E to", "10")
  await says(/unavailable/)
  await shows("results", [])
  await hasStatus(/^Not connected$/)
  signal("SIGCONT")
  await showsRanking("pe <= 10")
  await hasStatus(/^Live$/)
})

test("the page is delayed while the database refuses the feeders, and then catches up", async t => {
  const asAdmin = text => sql(text, "-U admin market"), admit = () => asAdmin("ALTER ROLE app LOGIN")
  await open(t)
  await showsRanking()
  await hasStatus(/^Live$/)
  const before = ranking().slice(0, 25)
  t.after(admit)
  asAdmin("ALTER ROLE app NOLOGIN; SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE usename = 'app'")
  asAdmin(`UPDATE latest_quote SET last = last * 1.1 WHERE listing_id = ${before[0].id}`)
  await hasStatus(delayed)
  await shows("results", before)
  admit()
  await showsRanking()
  await hasStatus(/^Live$/)
})

test("the page says since when it is delayed, if both feeders or all nodes hang", async t => {
  await open(t)
  await hasStatus(/^Live$/)
  for (const victims of [feeders, nodes]) {
    for (const victim of victims) victim.kill("SIGSTOP")
    await hasStatus(delayed).finally(() => victims.forEach(victim => victim.kill("SIGCONT")))
    await hasStatus(/^Live$/)
    await reorder()
  }
})

test("the page outlasts its node and a feeder, and is delayed without both feeders", async t => {
  const leader = await master()
  await eventually(() => assert.deepEqual(watchers(), [0, 0, 0]))
  await eventually(async () => { // nginx chooses the nodes, so open pages until one watches the master
    await open(t)
    await showsRanking()
    assert.ok(watchers()[leader] > 0)
  })
  const lastStart = ({ log }) => Math.max(0, ...[...log.matchAll(/time=(\S+) .*msg=streaming/g)].map(match => Date.parse(match[1])))
  const [standby, active] = feeders.toSorted((a, b) => lastStart(a) - lastStart(b)) // they may have swapped roles
  assert.ok(lastStart(active) > 0)
  for (const victim of [nodes[leader], active]) assert.ok(victim.kill("SIGKILL"))
  await reorder()
  await hasStatus(/^Live$/)

  assert.ok(standby.kill("SIGKILL"))
  await hasStatus(delayed)
  await showsRanking()
  await screenshot("-delayed")
})
