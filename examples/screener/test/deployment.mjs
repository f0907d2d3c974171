// Follows docs/start/production.md on this machine. TestScreenerExample in cmd/internal/e2e/api provides PostgreSQL and the environment.
import assert from "node:assert/strict"
import { execSync, spawn } from "node:child_process"
import { createHash, X509Certificate } from "node:crypto"
import { once } from "node:events"
import { readFileSync, symlinkSync } from "node:fs"
import { setTimeout } from "node:timers/promises"
import { fileURLToPath } from "node:url"

const { WORK, PROGRAM, PATH, PGPASSWORD, PROXY } = process.env
const options = { cwd: WORK, env: { ...process.env, PATH: `${WORK}:${PATH}`, EXAMPLE: fileURLToPath(new URL("..", import.meta.url)) } }
const started = []

export const url = `https://${PROXY}/`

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
async function start(line, ready, stopSignal = "SIGKILL") {
  const child = Object.assign(spawn("sh", ["-c", line], options), { log: "", stopSignal })
  started.push(child)
  for (const output of [child.stdout, child.stderr]) output.on("data", text => child.log += text)
  await eventually(() => assert.match(child.log, ready))
  return child
}

export const stopAll = () => started.forEach(child => child.kill(child.stopSignal))

process.on("SIGTERM", () => process.exit(1))
process.on("exit", status => {
  stopAll()
  if (status) for (const child of started) console.error(`--- ${child.spawnargs[2]}\n${child.log}`)
})

const guide = readFileSync(new URL("../../../docs/start/production.md", import.meta.url), "utf8")
const fromGuide = command => guide.split("\n").find(line => line.startsWith(`kamaitachi ${command} `))

export async function deploy() {
  symlinkSync(PROGRAM, `${WORK}/kamaitachi`)
  sql(`CREATE ROLE app LOGIN PASSWORD '${PGPASSWORD}'; CREATE DATABASE market OWNER app`, "-U admin postgres")
  sh(fromGuide("generate"))
  sql(sh('cat "$EXAMPLE/schema.sql" "$EXAMPLE/load.sql"'))
  sh("kamaitachi feed init postgres://app@$PGHOST:$PGPORT/market > proposed.ini")
  sql(sh("sed -n 's/^;   //p' proposed.ini"), "-U admin market")
  sh('sed "s/@db/@$PGHOST:$PGPORT/" "$EXAMPLE/feeds.ini" > feeds.ini')
  sql(sh('cat "$EXAMPLE/test/expected.sql"'))

  const hosts = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
  sh(`kamaitachi cluster init -hosts ${hosts} -feeds feeds.ini $PORT_FLAGS -proxy $PROXY -app 127.0.0.1:$PORT`)
  const nodes = await Promise.all(hosts.map(host => start(`exec kamaitachi node -config cluster/${host}/node.ini`, /^ready /m)))
  const feed = host => `set -a; . cluster/${host}/feeder.env; exec kamaitachi feed -config cluster/${host}/feeds.ini`
  const feeders = [await start(feed(hosts[0]), /streaming/), await start(feed(hosts[1]), /standing by/)]
  const feeds = Number(sh("grep -c '^\\[feed ' feeds.ini"))
  await eventually(() => assert.equal(sh(". cluster/admin.env; kamaitachi feed status").match(/ ok /g)?.length, feeds))
  sh('. cluster/admin.env; kamaitachi catalog apply "$EXAMPLE/catalog.yaml"')
  await eventually(() => assert.match(sh(`. cluster/admin.env; ${fromGuide("screen")}`), /price_usd +return_1d +pe\n\w/))

  await start('exec "$NGINX" -p "$PWD/cluster/nginx.d" -c nginx.conf -e stderr', /^/, "SIGTERM") // SIGKILL would leave its workers
  await serve()
  await eventually(() => sh(`curl -sSf --cacert cluster/ca.pem ${url}`))

  const master = () => eventually(() => {
    const status = sh(". cluster/admin.env; kamaitachi status")
    assert.equal(status.match(/ voter +ready/g)?.length, hosts.length, status)
    return hosts.indexOf(/master +voter .*?(127\.0\.0\.\d)/.exec(status)[1])
  })
  return { nodes, feeders, master }
}

let service

export async function stopService() {
  if (service?.kill("SIGKILL")) await once(service, "exit")
}

/** Starts or restarts the service. */
export async function serve(variables = "") {
  await stopService()
  service = await start(`exec env JWT_SECRET_FILE=cluster/jwt.secret ${variables} node "$EXAMPLE/dist/server.js"`, /^Listening/)
}

/** Returns the flag with which Chromium trusts the certificate of nginx. */
export function trustFlag() {
  const key = new X509Certificate(readFileSync(`${WORK}/cluster/nginx.d/kamaitachi-site.pem`)).publicKey.export({ type: "spki", format: "der" })
  return `--ignore-certificate-errors-spki-list=${createHash("sha256").update(key).digest("base64")}`
}
