// Hooks that several pages use.
import { useEffect, useState } from "preact/hooks"

interface Loaded<T> {
  value?: T
  error?: Error
  busy: boolean
}

// useLoaded calls load whenever one of deps changes, after delay milliseconds, and aborts the previous
// call. The last value stays while the next one loads. reload calls it again.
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
  return { ...state, reload: () => setRound(n => n + 1) }
}

// usePolled is useLoaded, repeated some milliseconds after each response while the tab is visible.
export function usePolled<T>(load: (signal: AbortSignal) => Promise<T>, interval: number) {
  const loaded = useLoaded(load, [])
  useEffect(() => {
    if (loaded.busy) return
    const timer = setInterval(() => document.hidden || loaded.reload(), interval)
    return () => clearInterval(timer)
  }, [loaded.busy, loaded.value, loaded.error])
  return loaded
}

// useAction runs writes, and keeps whether one is in progress and why the last one failed.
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
  return { ...state, act }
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
