// The server's response to a query as a file. A result that is longer than one response is joined from the pages of a cursor.
import { ask } from "./api.js"
import { maxRows } from "./query.js"

export interface Request {
  path: string
  body: object
}

export const mediaTypes = { csv: "text/csv", json: "application/json", arrow: "application/vnd.apache.arrow.stream" }

export type Form = keyof typeof mediaTypes

// pagesOf fetches all pages of a result. The cursor keeps them at one state of the data.
async function pagesOf({ path, body }: Request, form: Form): Promise<Blob[]> {
  const pages = []
  for (let cursor: string | boolean | null | undefined = true; cursor;) {
    const response: Response = await ask(path, { body: { ...body, limit: maxRows, cursor }, accept: mediaTypes[form] })
    const page = await response.blob()
    pages.push(page)
    cursor = form === "json" ? JSON.parse(await page.text()).next : response.headers.get("Kamaitachi-Next")
  }
  return pages
}

// A column's name may contain a line break, which is then in quotation marks.
const csvHeader = /^(?:"[^"]*"|[^"\n])*\n/

async function joinCSV([first, ...rest]: Blob[]): Promise<BlobPart[]> {
  return [first, ...await Promise.all(rest.map(async page => (await page.text()).replace(csvHeader, "")))]
}

// joinJSON takes the other fields from the last page, which has no cursor.
async function joinJSON(pages: Blob[]): Promise<BlobPart[]> {
  const responses = await Promise.all(pages.map(async page => JSON.parse(await page.text())))
  return [JSON.stringify({ ...responses.at(-1), data: responses.flatMap(response => response.data) })]
}

// Each message of an Arrow stream begins with a marker and the length of its metadata, of four bytes each.
// The first message is the schema, which is only metadata. The stream ends with such a prefix of the length 0.
const arrowPrefix = 8

// joinArrow keeps the schema of the first stream, the batches of all streams, and the end of the last stream.
function joinArrow(pages: Blob[]): Promise<BlobPart[]> {
  return Promise.all(pages.map(async (page, i) => {
    const schemaLength = arrowPrefix + new DataView(await page.slice(0, arrowPrefix).arrayBuffer()).getInt32(4, true)
    return page.slice(i === 0 ? 0 : schemaLength, i === pages.length - 1 ? page.size : -arrowPrefix)
  }))
}

const joiners = { csv: joinCSV, json: joinJSON, arrow: joinArrow }

// download saves the server's own values, so that none is rounded. With paged, it saves all rows, whatever the request's limit.
export async function download(request: Request, name: string, form: Form, paged: boolean) {
  const pages = paged ? await pagesOf(request, form) : [await (await ask(request.path, { body: request.body, accept: mediaTypes[form] })).blob()]
  const link = document.createElement("a")
  link.href = URL.createObjectURL(new Blob(pages.length > 1 ? await joiners[form](pages) : pages, { type: mediaTypes[form] }))
  link.download = `${name}.${form}`
  link.click()
  setTimeout(() => URL.revokeObjectURL(link.href), 60000)
}
