// The parameters of a saved screen. A query has them as the text of a JSON object.

// paramsOf reads that text. One that is malformed stays a text, which the server rejects with its own message.
export function paramsOf(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}

function namesIn(part: unknown): string[] {
  if (typeof part === "string") return part.match(/"[^"]*"|'[^']*'|`[^`]*`|\$[\p{L}\p{N}_]+/gu) ?? []
  return Object.values(part ?? {}).flatMap(namesIn)
}

// paramsText is the inverse of paramsOf. Without any parameter the text is empty.
export const paramsText = (params: unknown = "") => typeof params === "string" ? params : Object.keys(params ?? {}).length ? JSON.stringify(params) : ""

// withUsedParams drops the parameters that a request no longer uses, as after a filter was removed. The server rejects those.
export function withUsedParams<T extends object>(body: T): T {
  const { params, ...rest } = body as { params?: unknown }
  if (!params || typeof params !== "object") return body
  const used = namesIn(rest)
  return { ...body, params: Object.fromEntries(Object.entries(params).filter(([name]) => used.includes(`$${name}`))) }
}
