// The requests of the page. Whoever signs in is remembered until the tab closes.
import { Client, KamaitachiError } from "kamaitachi"
import { withUsedParams } from "./params.ts"
import { session } from "./storage.ts"

const key = "credentials"

// usersAreAsked reports whether the server wants to know who asks.
export const usersAreAsked = document.querySelector("meta[name=users]").content === "yes"

export const hasCredentials = () => session.get(key) !== null

// signIn takes a token, or a user and a password.
export const signIn = ({ token, user, password }) => session.set(key, JSON.stringify({ token, user, password }))

export const signOut = () => session.set(key, null)

// client returns that of the user who is signed in.
export function client() {
  if (usersAreAsked && !hasCredentials()) throw new KamaitachiError({ status: 401, detail: "" }) // a page that polls may outlive the sign-out by a moment
  // Without "omit" a browser would show its own question for a password.
  return new Client({ url: "..", ...JSON.parse(session.get(key)), fetch: (url, init) => fetch(url, { ...init, credentials: "omit", cache: "no-store" }) })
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
