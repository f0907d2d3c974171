// The requests of the page. Whoever signs in is remembered until the tab closes.
import { Client, KamaitachiError } from "kamaitachi"
import { withUsedParams } from "./params.ts"
import { session } from "./storage.ts"

const key = "credentials"

// usersAreAsked reports whether the server wants to know who asks.
export const usersAreAsked = document.querySelector("meta[name=users]").content === "yes"

// nativeAddress is where the command line and the SDKs reach this server. It is undefined if the native port is off.
const [nativeScheme, nativePort] = document.querySelector("meta[name=native]").content.split(" ")
export const nativeAddress = nativePort && `${nativeScheme}://${location.hostname}:${nativePort}`

export const hasCredentials = () => session.get(key) !== null

// signIn takes a token, or a user and a password.
export const signIn = ({ token, user, password }) => session.set(key, JSON.stringify({ token, user, password }))

export const signOut = () => session.set(key, null)

// rejections has an event "rejected" whenever the server no longer accepts the credentials, as after their user was removed.
export const rejections = new EventTarget()

// send is the fetch of all requests and watches. Without "omit" a browser would show its own question for a password.
async function send(credentials, url, init) {
  const response = await fetch(url, { ...init, credentials: "omit", cache: "no-store" })
  if (response.status === 401 && credentials === session.get(key)) rejections.dispatchEvent(new Event("rejected"))
  return response
}

// client returns that of the user who is signed in.
export function client() {
  if (usersAreAsked && !hasCredentials()) throw new KamaitachiError({ status: 401, detail: "" }) // a page that polls may outlive the sign-out by a moment
  const credentials = session.get(key)
  return new Client({ url: "..", ...JSON.parse(credentials), fetch: (url, init) => send(credentials, url, init) })
}

// ask sends a request and returns the response. A body makes it a POST. Most screens only count something, so notices are off by default.
export async function ask(path, { body, accept, signal } = {}) {
  if (/\/(screen|groups)$/.test(path)) body = { notices: false, ...body }
  return client().request("/" + path, { body: body && withUsedParams(body), signal, headers: accept ? { Accept: accept } : {} })
}

// get returns the answer to a request as an object. A response that breaks off counts as a lost connection.
export async function get(path, options) {
  const response = await ask(path, options)
  return response.json().catch(cause => {
    options?.signal?.throwIfAborted()
    throw new KamaitachiError({ status: 0, detail: cause.message }, { cause })
  })
}

// isOutage reports whether a request has failed for a reason that passes, such as a restart of the server.
export const isOutage = error => error instanceof KamaitachiError && error.transient

// noResponse returns the error of a request that the server has left unanswered.
export const noResponse = () => new KamaitachiError({ status: 0, detail: "no response" })
