// Writes and reads for ownwrites_test.go. The arguments are the URL for writes, the URL for reads, and a subject.
import process from "node:process"
import { createInterface } from "node:readline"
import { Client } from "kamaitachi"

const [writeUrl, readUrl, subject] = process.argv.slice(2)
// This stands for a load balancer, which sends the reads to another server than the writes.
const client = new Client({ url: writeUrl, fetch: (url, init) => fetch(url.endsWith("/rows") ? url : url.replace(writeUrl, readUrl), init) })
const screen = { table: "t", universe: { subjects: [subject] }, columns: ["v"] }

async function firstOf(pages) {
  for await (const page of pages) return page
}

const reads = [
  () => client.snapshot({ table: "t", subjects: [subject], ids: ["v"] }),
  () => firstOf(client.watch(screen)),
  () => firstOf(client.pages(screen)),
  () => client.screen(screen),
]

for await (const line of createInterface({ input: process.stdin })) {
  const [command, number] = line.split(" ")
  if (command === "put") {
    await client.putRows({ table: "t", rows: [{ subject, report_date: "2024-03-31", v: Number(number) }] })
    console.log(number)
  } else {
    console.log((await reads[number % reads.length]()).data[0]?.data.v ?? 0)
  }
}
