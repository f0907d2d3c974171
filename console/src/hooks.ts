// Hooks that several pages use.
import { useEffect, useRef, useState } from "preact/hooks"
import { isOutage, noResponse } from "./api.js"

interface Loaded<T> {
  value?: T
  error?: Error
  busy: boolean
}

// useVisible reports whether the tab is in sight.
export function useVisible() {
  const [visible, setVisible] = useState(!document.hidden)
  useEffect(() => {
    const changed = () => setVisible(!document.hidden)
    document.addEventListener("visibilitychange", changed)
    return () => document.removeEventListener("visibilitychange", changed)
  }, [])
  return visible
}

// The wait before a retry doubles from the first of these numbers of milliseconds to the second.
const firstRetryWait = 1000, maxRetryWait = 8000

// useRetry calls retry some time after each error that an outage has caused. A hidden tab waits until it is visible.
export function useRetry(error: Error | null | undefined, retry: () => void) {
  const wait = useRef(firstRetryWait), latest = useRef(retry), visible = useVisible()
  latest.current = retry
  useEffect(() => {
    if (!error) wait.current = firstRetryWait
    if (!isOutage(error) || !visible) return
    const timer = setTimeout(() => {
      wait.current = Math.min(2 * wait.current, maxRetryWait)
      latest.current()
    }, wait.current)
    return () => clearTimeout(timer)
  }, [error, visible])
}

// useLoaded calls load whenever one of deps changes, after delay milliseconds, and aborts the previous
// call. The last value stays while the next one loads. reload calls it again, as does an outage until it is over.
export function useLoaded<T>(load: (signal: AbortSignal) => Promise<T>, deps: unknown[], delay = 0) {
  const [state, setState] = useState<Loaded<T>>({ busy: true })
  const [round, setRound] = useState(0)
  useEffect(() => {
    const abort = new AbortController()
    const settle = (next: Loaded<T>) => abort.signal.aborted || setState(next)
    setState(last => ({ ...last, busy: true }))
    const timer = setTimeout(() => load(abort.signal).then(value => settle({ value, busy: false }), error => settle({ error, busy: false })), delay)
    return () => {
      clearTimeout(timer)
      abort.abort()
    }
  }, [...deps, round])
  const reload = () => setRound(n => n + 1)
  useRetry(state.error, reload)
  return { ...state, reload }
}

// patience is the number of milliseconds after which a poll without a response counts as an outage.
const patience = 8000

// usePolled is useLoaded, repeated some milliseconds after each response while the tab is visible.
// A server that hangs keeps its connections open, so a late response is an error until it arrives.
export function usePolled<T>(load: (signal: AbortSignal) => Promise<T>, interval: number) {
  const loaded = useLoaded(load, [])
  const [late, setLate] = useState<Error>()
  useEffect(() => {
    setLate(undefined)
    const timer = loaded.busy ? setTimeout(() => setLate(noResponse()), patience) : setInterval(() => document.hidden || loaded.reload(), interval)
    return () => clearTimeout(timer)
  }, [loaded.busy, loaded.value, loaded.error])
  return { ...loaded, error: loaded.error ?? late }
}

// useAction runs writes, and keeps whether one is in progress and why the last one failed. clear forgets that error.
export function useAction() {
  const [state, setState] = useState<{ busy: boolean; error?: Error }>({ busy: false })
  const act = async (action: () => Promise<unknown>) => {
    setState({ busy: true })
    try {
      await action()
      setState({ busy: false })
    } catch (error) {
      setState({ busy: false, error: error as Error })
    }
  }
  return { ...state, act, clear: () => setState(({ busy }) => ({ busy })) }
}

// useMedia reports whether a media query matches.
export function useMedia(query: string) {
  const [matches, setMatches] = useState(() => matchMedia(query).matches)
  useEffect(() => {
    const media = matchMedia(query), changed = () => setMatches(media.matches)
    changed()
    media.addEventListener("change", changed)
    return () => media.removeEventListener("change", changed)
  }, [query])
  return matches
}

// useNarrow reports whether the window is as narrow as a phone.
export const useNarrow = () => useMedia("(max-width: 640px)")
