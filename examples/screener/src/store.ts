// State that several components share.
import { useSyncExternalStore } from "preact/compat"

export function store<T>(value: T) {
  const listeners = new Set<() => void>()
  function subscribe(listener: () => void) {
    listeners.add(listener)
    return () => void listeners.delete(listener)
  }
  return {
    get: () => value,
    /** Returns the value, and renders the calling component again when it changes. */
    use: () => useSyncExternalStore(subscribe, () => value),
    set(next: T) {
      value = next
      for (const listener of listeners) listener()
    },
  }
}

/** A store that the browser keeps: in localStorage for all its tabs, or in sessionStorage for one. */
export function persistent<T>(storage: Storage, key: string, initial: T) {
  const read = (): T => JSON.parse(storage.getItem(key) ?? "null") ?? initial
  const state = store(read())
  addEventListener("storage", event => event.key === key && state.set(read()))
  return {
    ...state,
    set(next: T) {
      state.set(next)
      storage.setItem(key, JSON.stringify(next))
    },
  }
}

export const toggled = <T>(list: T[], item: T) => list.includes(item) ? list.filter(other => other !== item) : [...list, item]
