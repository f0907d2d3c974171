import type { Problem } from "./types.js"

/** A request that failed. One that is aborted throws the reason of its signal instead. */
export class KamaitachiError extends Error {
  override name = "KamaitachiError"
  /** The HTTP status; 0 if the connection failed. */
  readonly status: number
  /** The field of the request, such as `where` or `sort[0]`. */
  readonly field?: string
  /** The place in that field's expression, in characters from 1. */
  readonly column?: number

  constructor(problem: Omit<Problem, "type" | "title">, options?: ErrorOptions) {
    super(problem.detail, options)
    this.status = problem.status
    this.field = problem.field
    this.column = problem.column
  }

  /** Whether the same request may succeed later. A write may have taken effect nevertheless. */
  get transient(): boolean {
    return [0, 408, 429, 502, 503, 504].includes(this.status)
  }
}

/** Returns the error of a response, which may be that of a proxy. */
export async function errorOf(response: Response): Promise<KamaitachiError> {
  const body = await response.json().catch(() => null)
  const detail = body?.detail ?? body?.status_msg ?? body?.message ?? `HTTP ${response.status} ${response.statusText}`
  return new KamaitachiError({ ...body, status: response.status, detail })
}

/** Awaits the network, and gives its errors the status 0. */
export async function connected<T>(pending: Promise<T>, signal?: AbortSignal): Promise<T> {
  try {
    return await pending
  } catch (cause) {
    signal?.throwIfAborted()
    throw new KamaitachiError({ status: 0, detail: `no complete response from the server: ${(cause as Error).cause ?? cause}` }, { cause })
  }
}
