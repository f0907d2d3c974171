import { localMidnight } from "./dates.js"
import { connected, errorOf, KamaitachiError } from "./errors.js"
import { bind, type Bindable } from "./expression.js"
import type { paths } from "./schema.js"
import { Servers, type Served } from "./servers.js"
import { Tokens, type GetToken, type Token } from "./tokens.js"
import type { Groups, History, Notice, Schemas, Screen, Staleness } from "./types.js"
import { follow, type LivePage, type WatchFailure, type WatchOptions, type WatchQuery } from "./watch.js"

export interface ClientOptions {
  /** Of a node, a gateway or a proxy, without /api/v2. In a browser it may be relative. */
  url: string | URL
  token?: string
  /** Is called for the first token unless `token` is set, and for a new token whenever a server rejects the current token. */
  getToken?: GetToken
  user?: string
  password?: string
  /** Replaces the global fetch. */
  fetch?: (url: string, init: RequestInit) => Promise<Response>
}

export interface ClusterOptions extends Omit<ClientOptions, "url"> {
  /** Of several nodes or gateways of one cluster, in order of preference. */
  url: ClientOptions["url"] | readonly ClientOptions["url"][]
}

export interface CallOptions {
  signal?: AbortSignal
  /** Allows a read to miss this client's own writes, so that any server can respond at once. */
  anyAge?: boolean
}

export interface RequestOptions extends CallOptions {
  /** Is sent as JSON, and makes the request a POST. */
  body?: unknown
  headers?: Record<string, string>
}

type Json<T> = { content: { "application/json": T } }
type ResponseOf<O> = O extends { responses: { 200: Json<infer T> } } ? T : never
type BodyOf<O> = O extends { requestBody: Json<infer T> } ? T : object
type PathOf<M extends "get" | "post"> = { [P in keyof paths]: [ResponseOf<paths[P][M]>] extends [never] ? never : P }[keyof paths]

// JSON would turn a local midnight into an instant of another day, and NaN into null, which clears a stored value.
function encode(this: Record<string, unknown>, name: string, value: unknown): unknown {
  const given = this[name]
  if (given instanceof Date) return localMidnight(given) ?? value
  if (typeof value === "number" && !Number.isFinite(value)) throw new TypeError(`${name} is ${value}; use null for a missing value`)
  return value
}

/** Why the data of a raw response, such as a panel or an export, may be out of date; undefined while it is current. */
export function staleness(response: Response): Staleness | undefined {
  const delay = /^(\w+); since=(\d+)/.exec(response.headers.get("Kamaitachi-Delayed") ?? "")
  return delay ? { code: delay[1], since: Number(delay[2]), message: "the data may be delayed" } : undefined
}

/** A client of /api/v2. It reads its own writes and resumes watches, and with several URLs it repeats a read whose server fails or is behind. */
export class Client {
  readonly #servers: Servers
  readonly #headers: Record<string, string> = {}
  readonly #tokens?: Tokens

  constructor({ url, token, getToken, user, password = "", fetch }: ClientOptions | ClusterOptions) {
    this.#servers = new Servers([url].flat(), (address, init) => (fetch ?? globalThis.fetch)(address, init))
    if (getToken) this.#tokens = new Tokens(getToken, token)
    else if (token) this.#headers.Authorization = `Bearer ${token}`
    else if (user) this.#headers.Authorization = `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${password}`)))}`
  }

  /** The subjects that satisfy a condition. */
  async screen(request: Screen, options?: CallOptions): Promise<Schemas["ScreenResponse"]> {
    return this.#json("/api/v2/screen", bind(request), options)
  }

  /** Aggregates of groups of subjects. */
  async groups(request: Groups, options?: CallOptions): Promise<Schemas["GroupsResponse"]> {
    return this.#json("/api/v2/groups", bind(request), options)
  }

  /** Groups at a list or range of dates. */
  async groupsAtDates(request: Groups, options?: CallOptions): Promise<Schemas["GroupsDatesResponse"]> {
    return this.#json("/api/v2/groups/dates", bind(request), options)
  }

  /** Why a subject satisfies a screen, or does not. */
  async explain(request: Bindable<Schemas["ExplainQuery"]>, options?: CallOptions): Promise<Schemas["ExplainResponse"]> {
    return this.#json("/api/v2/explain", bind(request), options)
  }

  /** What a screen would have earned. */
  async backtest(request: Bindable<Schemas["ReturnsQuery"]>, options?: CallOptions): Promise<Schemas["BacktestResponse"]> {
    return this.#json("/api/v2/backtest", bind(request), options)
  }

  /** The columns of a screen on many days, as a stream. Reading its body fails if it is incomplete. */
  async panel(request: Bindable<Schemas["PanelQuery"]>, { format = "arrow", ...options }: CallOptions & { format?: "arrow" | "csv" | "ndjson" } = {}): Promise<Response> {
    return this.request(`/api/v2/panel?format=${format}`, { ...options, body: bind(request) })
  }

  /** A panel with the notices of all its days. The server computes the whole panel before it responds, because fetch cannot read trailers. */
  async panelWithNotices(request: Bindable<Schemas["PanelQuery"]>, options?: CallOptions & { format?: "arrow" | "csv" | "ndjson" }): Promise<{ response: Response; notices: Notice[]; stale?: Staleness }> {
    const response = await this.panel({ ...request, notices: true }, options)
    const details = response.headers.get("Kamaitachi-Notice-Details")
    if (details === null) {
      await response.body?.cancel()
      throw new Error("the response lacks the header Kamaitachi-Notice-Details; a proxy must pass it on")
    }
    return { response, notices: JSON.parse(details) as Notice[], stale: staleness(response) }
  }

  /** Subjects ranked by their latest report, now or at a date. */
  async snapshot(request: Schemas["SnapshotQuery"], options?: CallOptions): Promise<Schemas["SnapshotResponse"]> {
    return this.#json("/api/v2/snapshot", request, options)
  }

  /** The reports of subjects in a range of dates. */
  async period(request: Schemas["PeriodQuery"], options?: CallOptions): Promise<Schemas["PeriodResponse"]> {
    return this.#json("/api/v2/period", request, options)
  }

  /** The latest reports of subjects. */
  async recent(request: Schemas["RecentQuery"], options?: CallOptions): Promise<Schemas["RecentResponse"]> {
    return this.#json("/api/v2/recent", request, options)
  }

  /** The past values of a saved screen's columns for one of its subjects, newest first. */
  async history(request: Bindable<Schemas["HistoryQuery"]>, options?: CallOptions): Promise<History> {
    return this.#json("/api/v2/history", bind(request), options)
  }

  /** Writes a batch of reports atomically. */
  async putRows(request: Schemas["RowsRequest"], options?: CallOptions): Promise<Schemas["PutRowsResponse"]> {
    return this.#json("/api/v2/rows", request, options)
  }

  /** Creates and changes subjects atomically. A former key is rejected, unless `reuseKeys` says that a new company has taken it. */
  async putSubjects(subjects: Schemas["SubjectUpdate"][], { reuseKeys, ...options }: CallOptions & { reuseKeys?: boolean } = {}): Promise<Schemas["PutSubjectsResponse"]> {
    return this.#json(`/api/v2/subjects${reuseKeys ? "?reuse_keys=true" : ""}`, subjects, options)
  }

  /** A screen at a list or range of dates. */
  async screenAtDates(request: Screen, options?: CallOptions): Promise<Schemas["ScreenDatesResponse"]> {
    return this.#json("/api/v2/screen/dates", bind(request), options)
  }

  /** The pages of a screen, each of `limit` rows, and all of one applied index. An expired cursor has the status 410. */
  pages(request: Screen, options?: CallOptions): AsyncGenerator<Schemas["ScreenResponse"], void> {
    return this.#pages("/api/v2/screen", bind(request), options)
  }

  /** As pages, for groups. */
  groupPages(request: Groups, options?: CallOptions): AsyncGenerator<Schemas["GroupsResponse"], void> {
    return this.#pages("/api/v2/groups", bind(request), options)
  }

  /** As pages, for a ranking. */
  snapshotPages(request: Schemas["SnapshotQuery"], options?: CallOptions): AsyncGenerator<Schemas["SnapshotResponse"], void> {
    return this.#pages("/api/v2/snapshot", request, options)
  }

  /** The page of a screen, and the page after each change. It resumes after a lost connection. A page that may be out of date has `stale`. */
  async *watch(screen: Screen, options?: WatchOptions): AsyncGenerator<LivePage, void> {
    for await (const event of this.watchAll({ screen: { screen } }, options)) {
      if (event.error) throw event.error
      yield event
    }
  }

  /** Several watches by their IDs, on one connection. One that fails yields its error, and the others go on. */
  watchAll<ID extends string>(watches: Record<ID, WatchQuery>, options: WatchOptions = {}): AsyncGenerator<LivePage<ID> | WatchFailure<ID>, void> {
    return follow(how => this.#send("/api/v2/watch", { ...how, anyAge: options.anyAge }), this.#servers, watches, options)
  }

  /** Any endpoint that takes a query string and returns JSON. */
  get<P extends Exclude<PathOf<"get">, `${string}}`>>(
    path: P, query: Record<string, string | number | boolean> = {}, options?: CallOptions,
  ): Promise<ResponseOf<paths[P]["get"]>> {
    return this.#json(`${path}?${new URLSearchParams(Object.entries(query).map(([name, value]) => [name, String(value)]))}`, undefined, options)
  }

  /** Any endpoint that takes and returns JSON. */
  post<P extends PathOf<"post">>(path: P, body: BodyOf<paths[P]["post"]>, options?: CallOptions): Promise<ResponseOf<paths[P]["post"]>> {
    return this.#json(path, body, options)
  }

  /** Sends any request, and returns its response unless that is an error. Use it for CSV, Arrow and exports. */
  async request(path: string, options: RequestOptions = {}): Promise<Response> {
    return (await this.#send(path, options)).response
  }

  /** Sends a request, and once more with a new token after a 401. That is safe for writes too: a rejected request has no effect. */
  async #send(path: string, options: RequestOptions): Promise<Served & { token?: Token }> {
    if (!this.#tokens || new Headers(options.headers).has("Authorization")) return this.#sendOnce(path, options)
    for (let isRetry = false; ; isRetry = true) {
      const token = await this.#tokens.get(options.signal)
      try {
        return { ...await this.#sendOnce(path, { ...options, headers: { ...options.headers, Authorization: `Bearer ${token.text}` } }), token }
      } catch (error) {
        if (!(error instanceof KamaitachiError) || error.status !== 401 || isRetry) throw error
        token.rejected = true
      }
    }
  }

  async #sendOnce(path: string, { body, headers, signal, anyAge }: RequestOptions): Promise<Served> {
    const init: RequestInit = body === undefined
      ? { signal, headers: { ...this.#headers, ...headers } }
      : { signal, headers: { "Content-Type": "application/json", ...this.#headers, ...headers }, method: "POST", body: JSON.stringify(body, encode) }
    const cursor = (body as { cursor?: unknown } | null | undefined)?.cursor
    const served = await this.#servers.send(path, init, { anyAge, continues: typeof cursor === "string" && cursor !== "" })
    if (served.response.status >= 400) throw await errorOf(served.response)
    return served
  }

  async #json<T>(path: string, body: unknown, { signal, anyAge }: CallOptions = {}): Promise<T> {
    const response = await this.request(path, { body, signal, anyAge })
    const result = await connected(response.json(), signal)
    if (result.error) throw new KamaitachiError(result.error) // of a stream that had begun
    return result
  }

  async *#pages<T extends { next?: string }>(path: string, request: { cursor?: string | boolean }, options?: CallOptions): AsyncGenerator<T, void> {
    const body = structuredClone(request) // all pages need the same request
    for (body.cursor ||= true; body.cursor;) {
      const page = await this.#json<T>(path, body, options)
      body.cursor = page.next
      yield page
    }
  }
}
