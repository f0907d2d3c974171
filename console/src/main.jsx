// The frame of the page: who is there, which part is shown, theme and language.
import { h, render } from "preact"
import { useEffect, useLayoutEffect, useState } from "preact/hooks"
import { get, hasCredentials, rejections, signIn, signOut, usersAreAsked } from "./api.js"
import { Catalog } from "./catalog.tsx"
import { Cluster } from "./cluster.jsx"
import { Data } from "./data.tsx"
import { Explorer } from "./explorer.jsx"
import { useLoaded } from "./hooks.ts"
import { Choice, Field, Tabs, Trouble } from "./parts.jsx"
import { Screener } from "./screener.tsx"
import { Search } from "./search.tsx"
import { UnsavedLists } from "./star.tsx"
import { local } from "./storage.ts"
import { SubjectPage } from "./subject.tsx"
import { Watchlists } from "./watchlists.tsx"
import { languageNow, speak, t } from "./words.js"

const readers = ["read", "peer"]

// A part without a name is not in the menu. One that does not follow links itself starts anew at each.
const parts = [
  { path: "screener", name: "Screener", roles: readers, show: Screener },
  { path: "watchlists", name: "Watchlists", roles: readers, show: Watchlists },
  { path: "explorer", name: "Explorer", roles: readers, show: Explorer, followsLinks: true },
  { path: "catalog", name: "Catalog", roles: [...readers, "admin"], show: Catalog },
  { path: "data", name: "Data", roles: [...readers, "write", "admin", "monitor"], show: Data },
  { path: "cluster", name: "Cluster", roles: [...readers, "monitor"], show: Cluster, followsLinks: true },
  { path: "subject", roles: readers, show: SubjectPage },
]

// useHash returns the link that was last followed, and how many were. follow takes the present URL as such a link.
function useHash() {
  const [followed, setFollowed] = useState({ hash: location.hash, visits: 0 })
  const follow = () => setFollowed(({ visits }) => ({ hash: location.hash, visits: visits + 1 }))
  useEffect(() => {
    addEventListener("hashchange", follow)
    return () => removeEventListener("hashchange", follow)
  }, [])
  return { ...followed, follow }
}

// useUser returns who is signed in. While nobody is, signedOut says why: the server has "asked" who is there,
// the credentials were "wrong", or they have "expired" since the sign-in.
function useUser() {
  const [session, setSession] = useState({ signedOut: usersAreAsked && !hasCredentials() ? "asked" : "" }), { signedOut } = session
  const { value, error } = useLoaded(async signal => signedOut ? null : { session, user: (await get("api/v2/whoami", { signal })).data }, [session])
  const user = value?.session === session ? value.user : null
  const leave = why => {
    signOut()
    setSession({ signedOut: why })
  }
  useLayoutEffect(() => {
    const rejected = () => signedOut || leave(user ? "expired" : "wrong")
    rejections.addEventListener("rejected", rejected)
    return () => rejections.removeEventListener("rejected", rejected)
  }, [session, user])
  const enter = credentials => {
    signIn(credentials)
    setSession({ signedOut: "" })
  }
  return { user, error: error?.status === 401 ? null : error, signedOut, enter, leave }
}

function App() {
  const { user, error, signedOut, enter, leave } = useUser()
  const [, redraw] = useState(0)
  const [theme, setTheme] = useState(local.get("theme") || "")
  const { hash, visits, follow } = useHash()
  useEffect(() => { if (signedOut) follow() }, [signedOut]) // The next sign-in opens the query that the page has written into the URL.
  const paint = next => {
    local.set("theme", next)
    document.documentElement.dataset.theme = next
    setTheme(next)
  }
  const open = parts.filter(part => user && part.roles.some(role => user.roles.includes(role)))
  const reads = open.includes(parts[0])
  const part = open.find(part => hash.startsWith("#/" + part.path)) || (reads ? open[0] : open.at(-1))
  return <div class="page">
    <header>
      <strong>Kamaitachi</strong>
      <nav>{open.filter(p => p.name).map(p => <a key={p.path} href={"#/" + p.path} aria-current={p === part ? "page" : undefined}>{t(p.name)}</a>)}</nav>
      {reads && <Search />}
      <span class="right">
        <Choice aria-label={t("Theme")} value={theme} change={paint} options={[["", t("As the system")], ["light", t("Light")], ["dark", t("Dark")]]} />
        <Choice aria-label={t("Language")} value={languageNow()} options={[["en", "English"], ["zh", "中文"]]}
          change={code => { speak(code); redraw(n => n + 1) }} />
        {usersAreAsked && user && <button type="button" onClick={() => leave("asked")} title={user.roles.join(", ")}>{t("Sign out")} {user.name}</button>}
      </span>
    </header>
    <main>
      <UnsavedLists />
      {user && !part && <p>{t("Your roles allow nothing that is shown here.")}</p>}
      {part && <part.show key={part.followsLinks ? part.path : visits} user={user} theme={theme} hash={hash} visits={visits} />}
      {signedOut ? <SignIn enter={enter} why={signedOut} /> : <Trouble error={error} />}
    </main>
    <footer><a href="https://www.tradingview.com/" rel="noreferrer">TradingView Lightweight Charts™</a> © 2026 TradingView, Inc. · <a href="licences.txt">{t("Licences")}</a></footer>
  </div>
}

function SignIn({ enter, why }) {
  const [by, setBy] = useState("password")
  const submit = event => {
    event.preventDefault()
    enter(Object.fromEntries(new FormData(event.currentTarget)))
  }
  return <form class="sign-in" onSubmit={submit}>
    <h1>{t("Sign in")}</h1>
    <Tabs label={t("Sign in")} value={by} change={setBy} options={[["password", t("User and password")], ["token", t("Token")]]} />
    {by === "password" && <Field name="User"><input name="user" autocomplete="username" required autofocus /></Field>}
    {by === "password" && <Field name="Password"><input name="password" type="password" autocomplete="current-password" required /></Field>}
    {by === "token" && <Field name="Token"><input name="token" type="password" autocomplete="off" required autofocus /></Field>}
    <button class="main">{t("Sign in")}</button>
    {why === "wrong" && <p class="trouble" role="alert">{t("A user or password is wrong, or the token is.")}</p>}
    {why === "expired" && <p class="trouble" role="alert">{t("The server no longer accepts your sign-in.")}</p>}
  </form>
}

// A double click is one action on all pages. Its second click would hit whatever the first click has moved under the pointer.
addEventListener("click", event => {
  if (event.detail < 2) return
  event.preventDefault()
  event.stopPropagation()
}, { capture: true })

// A slider and a list act when the button goes down, before there is a click.
addEventListener("mousedown", event => {
  if (event.detail > 1 && event.target.closest("input[type=range], select")) event.preventDefault()
}, { capture: true })

speak(languageNow())
document.documentElement.dataset.theme = local.get("theme") || ""
render(<App />, document.body)
