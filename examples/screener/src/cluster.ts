// The connection to the cluster. Its token never leaves this process.
import { Client } from "kamaitachi"

const urls = (process.env.KAMAITACHI_URLS ?? "").split(",").map(url => url.trim())
if (!urls.every(url => /^https?:\/\//.test(url) && URL.canParse(url))) {
  console.error("set KAMAITACHI_URLS to the HTTP addresses of the nodes, such as https://a:8080,https://b:8080,https://c:8080")
  process.exit(2)
}

// The client moves reads and watches away from a node that fails or is behind.
export const client = new Client({ url: urls, token: process.env.KAMAITACHI_TOKEN })
