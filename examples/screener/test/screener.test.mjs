// The page in a real browser, compared with PostgreSQL. Run it with make example-test.
import assert from "node:assert/strict"
import { after, test } from "node:test"
import { chromium } from "playwright-core"
import { deploy, eventually, serve, services, sh, sql, stopAll } from "./deployment.mjs"

const { nodes, feeder, standby, master } = await deploy()
const url = await serve(0)
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM })
after(async () => {
  stopAll()
  await browser.close()
})

let page

async function open(t, address = url) {
  page = await browser.newPage()
  page.setDefaultTimeout(90_000)
  page.on("pageerror", assert.ifError)
  t.after(() => page.close())
  await page.goto(address)
}

/** Returns a column of the companies that satisfy a condition, by P/E as PostgreSQL computes it. */
const ranking = (where = "true", column = "ticker") => sql(`
  SELECT ${column} FROM companies,
    LATERAL (SELECT close FROM prices WHERE company_id = id ORDER BY day DESC LIMIT 1) AS price,
    LATERAL (SELECT CASE WHEN sum(net_income) > 0 THEN close * max(shares) / sum(net_income) END AS pe
             FROM (SELECT * FROM filings WHERE company_id = id ORDER BY period_end DESC LIMIT 4) AS year) AS ratio
  WHERE ${where} ORDER BY pe, ticker`).split("\n")

const setPrice = (ticker, close) =>
  sql(`UPDATE prices SET close = ${close} FROM companies WHERE id = company_id AND ticker = '${ticker}' AND day = (SELECT max(day) FROM prices)`)

const cell = { ticker: 2, name: 3, price: 5, pe: 7 }
const shows = (section, texts, column = cell.ticker) =>
  eventually(async () => assert.deepEqual(await page.locator(`#${section} td:nth-child(${column})`).allTextContents(), texts))
const showsRanking = where => shows("results", ranking(where).slice(0, 10))
const says = pattern => eventually(async () => assert.match(await page.locator("#results .problem").textContent(), pattern))
const hasStatus = pattern => eventually(async () => assert.match(await page.locator("#status").textContent(), pattern))
const click = name => page.getByRole("button", { name }).first().click()

async function search(fields) {
  for (const name of ["name", "sector", "max_pe", "where"]) await page.locator(`[name=${name}]`).fill(fields[name] ?? "")
  await click("Search")
}

/** Moves a company from the second page to the top, and waits until the page shows that. */
async function reorder() {
  const ticker = ranking()[15]
  setPrice(ticker, `close * 0.8 * ${ranking("true", "pe")[0]} / ${ranking("true", "pe")[15]}`)
  assert.equal(ranking()[0], ticker)
  await showsRanking()
}

test("feeds.ini is what feed init prints", () => {
  assert.equal(sh('sed "s/$PGHOST:$PGPORT/db/" feeds.ini'), sh('cat "$EXAMPLE/feeds.ini"'))
})

test("the end of a fiscal year reaches the cluster", async () => {
  sql("UPDATE companies SET fiscal_year_end = 6 WHERE id = 2")
  const subjects = '. cluster/app.env; curl -sSf --cacert cluster/ca.pem --oauth2-bearer "$KAMAITACHI_TOKEN" "${KAMAITACHI_URLS%%,*}/api/v2/subjects"'
  await eventually(() => assert.match(sh(subjects), /"fiscal_year_end": *6/))
})

test("an UPDATE reorders the page and the watchlist", async t => {
  await open(t)
  await showsRanking()
  await shows("results", ranking("true", "round(pe, 1)").slice(0, 10), cell.pe)
  await reorder()
  const [fallen, other] = ranking()
  for (const ticker of [fallen, other]) await click(`Watch ${ticker}`)
  await page.reload()
  await shows("watchlist", [other, fallen])
  if (process.env.SCREENSHOT) await page.screenshot({ path: process.env.SCREENSHOT, fullPage: true })
  setPrice(fallen, 500)
  await shows("watchlist", [fallen, other])
  await showsRanking()
  await click(`Watch ${other}`)
  await shows("watchlist", ["500.00"], cell.price)

  await click(`Watch ${other}`)
  sql(`UPDATE companies SET ticker = 'NEW1' WHERE ticker = '${fallen}'`) // the stored list now has an unknown ticker
  await shows("watchlist", [other])
})

test("filters select, and an error points at its cause", async t => {
  await open(t)
  await eventually(async () => assert.equal(await page.locator("#sectors option").count(), 6))
  await search({ sector: "Energy", max_pe: "20" })
  await showsRanking("sector = 'Energy' AND pe <= 20")
  await search({ where: "pe < 9 and grwth > 0" })
  await says(/^pe < 9 and grwth > 0\n {11}\^\n.*did you mean "growth"/)
  await search({ name: "BANK", where: "close > 50 or pe < 9" })
  await showsRanking("name LIKE '%Bank' AND (close > 50 OR pe < 9)")
  await says(/^$/)
  for (const query of ["sort=name", "sort=pe&max_pe=x", "sort=pe&cursor=x"]) assert.equal((await fetch(`${url}api/page?${query}`)).status, 400, query)
})

test("text stays text", async t => {
  const name = '<img src=x onerror=alert(1)>") or (name != "$x'
  sql(`UPDATE companies SET name = '${name}' WHERE id = 1`)
  await open(t)
  await search({ name })
  await shows("results", [name], cell.name)
  await search({ where: name })
  await says(/^<img/)
  assert.equal(await page.locator("img").count(), 0)
})

test("pages neither repeat nor lose rows while prices move", async t => {
  const all = ranking()
  await open(t)
  await showsRanking()
  await click(`Watch ${all[0]}`)
  for (let pages = 2; pages <= 5; pages++) {
    await click("Show more")
    await shows("results", all.slice(0, 10 * pages))
    for (const ticker of [all[pages], all[0]]) setPrice(ticker, 900 + pages) // with offsets, they would appear again
    await shows("watchlist", [`${900 + pages}.00`], cell.price)
  }
  assert.ok(await page.locator("#more").isHidden())
  await click("Resume")
  await showsRanking()
})

test("a closed page leaves no watch", async t => {
  const stats = '. cluster/app.env; curl -sSf --cacert cluster/ca.pem --oauth2-bearer "$(cat cluster/monitor.token)" "{$KAMAITACHI_URLS}/stats"'
  await open(t)
  await eventually(() => assert.match(sh(stats), /"watchers": *2/))
  await page.close()
  await eventually(() => assert.doesNotMatch(sh(stats), /"watchers": *[1-9]/))
})

test("users learn nothing about a rejected token", async t => {
  await open(t, await serve(0, "KAMAITACHI_TOKEN=wrong"))
  await says(/^Market data is unavailable\.$/)
})

test("the service passes over a node that hangs", async t => {
  const slave = (await master() + 1) % nodes.length
  nodes[slave].kill("SIGSTOP")
  t.after(() => nodes[slave].kill("SIGCONT"))
  await open(t, await serve(slave))
  await showsRanking()
})

test("an UPDATE reorders the open page after the master and the feeder are killed", async t => {
  const leader = await master()
  await open(t, await serve(leader))
  await reorder()
  assert.doesNotMatch(standby.log, /streaming/)
  const paused = await browser.newPage()
  await paused.goto(page.url())
  await paused.locator("#more").click()
  await paused.getByText("20 of 48").waitFor()

  for (const victim of [nodes[leader], feeder]) assert.ok(victim.kill("SIGKILL"))
  await reorder()
  assert.match(standby.log, /streaming/)
  await hasStatus(/^Live$/)

  page = paused // its cursor has died with the node
  await click("Show more")
  await says(/expired/)
  await click("Resume")
  await showsRanking()
})

test("the page says since when it is delayed, whatever hangs", async t => {
  const address = await serve(0), delayed = /^Delayed since .*\d\d:\d\d$/
  await open(t, address)
  await hasStatus(/^Live$/)
  for (const victims of [[feeder, standby], [services.get(address)], nodes]) {
    for (const victim of victims) victim.kill("SIGSTOP")
    await hasStatus(delayed).finally(() => victims.forEach(victim => victim.kill("SIGCONT")))
    await hasStatus(/^Live$/)
  }
  services.get(address).kill("SIGKILL")
  await hasStatus(delayed)
  if (process.env.SCREENSHOT) await page.screenshot({ path: process.env.SCREENSHOT.replace(/\.png$/, "-delayed.png") })
})
