// The service: it serves the page and signs tokens. It never connects to the cluster.
import { randomUUID } from "node:crypto"
import { readFile } from "node:fs/promises"
import { createServer, type IncomingMessage, type ServerResponse } from "node:http"
import type { AddressInfo } from "node:net"
import { SignJWT } from "jose"

const { JWT_SECRET_FILE, TOKEN_SECONDS = "300", PORT = "3000" } = process.env
const grants = { screens: ["movers", "screener", "stock"], history: ["chart", "statements"] } // all that a customer may read

/** Signs with the first secret of the file, which is read each time so that a rotation needs no restart. */
async function sign(customer: string): Promise<string> {
  if (!JWT_SECRET_FILE) throw new Error("set JWT_SECRET_FILE to the jwt.secret that kamaitachi cluster init has written")
  if (!(Number(TOKEN_SECONDS) >= 1 && Number(TOKEN_SECONDS) <= 86_400)) throw new Error("TOKEN_SECONDS must be from 1 to 86400")
  const lines = (await readFile(JWT_SECRET_FILE, "utf8")).split("\n").map(line => line.trim())
  const secret = Buffer.from(lines.find(line => line && !line.startsWith("#")) ?? "")
  if (secret.length < 32) throw new Error(`the first secret in ${JWT_SECRET_FILE} has fewer than 32 bytes`)
  return new SignJWT(grants).setProtectedHeader({ alg: "HS256" })
    .setSubject(customer).setAudience("kamaitachi").setExpirationTime(`${TOKEN_SECONDS}s`).sign(secret)
}

/** Admits every visitor: replace it with your sign-in. The ID must outlast a token, because cursors and limits belong to it. */
function customerOf(request: IncomingMessage, response: ServerResponse): string {
  const id = /(?:^|; )visitor=([\da-f-]{36})/.exec(request.headers.cookie ?? "")?.[1] ?? randomUUID()
  response.setHeader("Set-Cookie", `visitor=${id}; HttpOnly; Secure; SameSite=Strict`)
  return id
}

const file = (path: string) => () => readFile(new URL(path, import.meta.url))

const routes = new Map<string, { type: string; body(request: IncomingMessage, response: ServerResponse): Promise<Buffer | string> }>([
  ["GET /", { type: "text/html", body: file("../index.html") }],
  ["GET /style.css", { type: "text/css", body: file("../style.css") }],
  ["GET /page.js", { type: "text/javascript", body: file("bundle.js") }],
  ["POST /token", { type: "text/plain", body: (request, response) => sign(customerOf(request, response)) }],
])

const server = createServer(async (request, response) => {
  const route = routes.get(`${request.method} ${request.url!.split("?")[0]}`)
  response.setHeader("Content-Security-Policy", "default-src 'self'").setHeader("Cache-Control", "no-store")
  if (!route) return response.writeHead(404).end()
  try {
    response.setHeader("Content-Type", `${route.type}; charset=utf-8`).end(await route.body(request, response))
  } catch (error) {
    console.error(String(error))
    response.writeHead(500).end()
  }
})

// A wrong setting stops the service now, instead of failing its first customer.
await sign("startup").catch((error: Error) => {
  console.error(error.message)
  process.exit(2)
})

server.listen(Number(PORT), "127.0.0.1", () => {
  console.log(`Listening on 127.0.0.1:${(server.address() as AddressInfo).port}. Open the page through nginx, by default at https://127.0.0.1:8443/`)
})
