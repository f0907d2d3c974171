// Follows docs/production.md on this machine. TestScreenerExample in cmd/internal/e2e/api provides PostgreSQL and the environment.
import assert from "node:assert/strict"
import { execSync, spawn } from "node:child_process"
import { readFileSync, symlinkSync } from "node:fs"
import { setTimeout } from "node:timers/promises"
import { fileURLToPath } from "node:url"

const { WORK, PROGRAM, PATH, PGPASSWORD } = process.env
const options = { cwd: WORK, env: { ...process.env, PATH: `${WORK}:${PATH}`, EXAMPLE: fileURLToPath(new URL("..", import.meta.url)) } }
const started = []

export const sh = (line, input) => execSync(line, { ...options, input, encoding: "utf8", stdio: "pipe", timeout: 120_000 }).trim()
export const sql = (text, as = "-U app market") => sh(`psql -XAtq -v ON_ERROR_STOP=1 ${as}`, text)

/** Repeats a check until it no longer throws, and returns its result. */
export async function eventually(check) {
  for (const deadline = performance.now() + 90_000; ; await setTimeout(200)) {
    try {
      return await check()
    } catch (error) {
      if (performance.now() > deadline) throw error
    }
  }
}

/** Starts a command line that ends with exec, and waits until its output matches. */
async function start(line, ready) {
  const child = Object.assign(spawn("sh", ["-c", line], options), { log: "" })
  started.push(child)
  for (const output of [child.stdout, child.stderr]) output.on("data", text => child.log += text)
  await eventually(() => assert.match(child.log, ready))
  return child
}

export const stopAll = () => started.forEach(child => child.kill("SIGKILL"))

process.on("SIGTERM", () => process.exit(1))
process.on("exit", status => {
  stopAll()
  if (status) for (const child of started) console.error(`--- ${child.spawnargs[2]}\n${child.log}`)
})

export async function deploy() {
  symlinkSync(PROGRAM, `${WORK}/kamaitachi`)
  sql(`CREATE ROLE app LOGIN PASSWORD '${PGPASSWORD}'; CREATE DATABASE market OWNER app`, "-U admin postgres")
  sql(sh('cat "$EXAMPLE/schema.sql"'))
  sh("kamaitachi feed init postgres://app@$PGHOST:$PGPORT/market > feeds.ini")
  sql(sh("sed -n 's/^;   //p' feeds.ini"), "-U admin market")

  const hosts = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
  sh(`kamaitachi cluster init -hosts ${hosts} -feeds feeds.ini $PORT_FLAGS`)
  const nodes = await Promise.all(hosts.map(host => start(`exec kamaitachi node -config cluster/${host}/node.ini`, /^ready /m)))
  const feed = host => `set -a; . cluster/${host}/feeder.env; exec kamaitachi feed -config cluster/${host}/feeds.ini`
  const feeder = await start(feed(hosts[0]), /streaming/), standby = await start(feed(hosts[1]), /standing by/)
  sh('. cluster/admin.env; kamaitachi shell < "$EXAMPLE/formulas.txt"')
  const [screen] = /^kamaitachi screen .*/m.exec(readFileSync(new URL("../../../docs/production.md", import.meta.url), "utf8"))
  await eventually(() => assert.match(sh(`. cluster/admin.env; ${screen}`), /close +change +pe\n\w/))

  const master = () => eventually(() => {
    const status = sh(". cluster/admin.env; kamaitachi status")
    assert.equal(status.match(/ voter +ready/g)?.length, hosts.length, status)
    return hosts.indexOf(/master +voter .*?(127\.0\.0\.\d)/.exec(status)[1])
  })
  return { nodes, feeder, standby, master }
}

/** Starts the service, which tries node `first` before the others, and returns its URL. */
export async function serve(first, variables = "") {
  const urls = sh(". cluster/app.env; echo $KAMAITACHI_URLS").split(","), ready = /Screener: (\S+)\n/
  urls.unshift(...urls.splice(first, 1))
  const service = await start(`. cluster/app.env; exec env KAMAITACHI_URLS=${urls} PORT=0 ${variables} node "$EXAMPLE/dist/server.js"`, ready)
  const url = ready.exec(service.log)[1]
  services.set(url, service)
  return url
}

/** The processes of the services, by URL. */
export const services = new Map()
