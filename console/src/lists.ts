// Watchlists. They are kept in the browser, and shared by its tabs.
import { useLayoutEffect, useState } from "preact/hooks"
import { local } from "./storage.ts"
import { t } from "./words.js"

export interface List {
  name: string // empty for the list that a new user starts with
  subjects: string[]
}

const key = "watchlists", chosenKey = "watchlist"
export const damagedKey = "watchlists.damaged"

const isKey = (s: unknown) => typeof s === "string" && /^[^,\p{Cc}]+$/u.test(s) && s === s.trim() && new TextEncoder().encode(s).length <= 255

// parse returns the valid lists and subjects of a text.
function parse(text: string): { lists: List[]; damaged: boolean } {
  try {
    const given: List[] = JSON.parse(text), valid = given.filter(l => typeof l?.name === "string" && Array.isArray(l.subjects))
    const lists = [...new Map(valid.map(l => [l.name, { ...l, subjects: [...new Set(l.subjects.filter(isKey))] }])).values()]
    return { lists, damaged: JSON.stringify(lists) !== JSON.stringify(given) }
  } catch {
    return { lists: [], damaged: true }
  }
}

function read() {
  const { lists, damaged } = parse(local.get(key) ?? "[]")
  if (lists.length === 0) lists.push({ name: "", subjects: [] })
  return { lists, damaged, unsaved: local.isUnsaved(key), current: lists.find(l => l.name === local.get(chosenKey)) ?? lists[0] }
}

let state = read()
const listeners = new Set<(next: typeof state) => void>()

function refresh() {
  state = read()
  for (const listener of listeners) listener(state)
}
addEventListener("storage", refresh)

export function useLists() {
  const [, redraw] = useState(state)
  useLayoutEffect(() => {
    listeners.add(redraw)
    return () => { listeners.delete(redraw) }
  }, [])
  return state
}

// choose selects the list that is shown, and to which stars add.
export function choose(name: string) {
  local.set(chosenKey, name)
  refresh()
}

// replaceCurrent puts some lists in place of the current one. It starts from what is stored, which another tab may have changed.
function replaceCurrent(by: (list: List) => List[], chosen = state.current.name) {
  const { lists, damaged } = read()
  if (damaged) local.set(damagedKey, local.get(key))
  local.set(key, JSON.stringify(lists.flatMap(l => l.name === state.current.name ? by(l) : [l])))
  choose(chosen)
}

export const createList = (name: string) => replaceCurrent(l => [l, { name, subjects: [] }], name)
export const renameList = (name: string) => replaceCurrent(l => [{ ...l, name }], name)
export const deleteList = () => replaceCurrent(() => [])
export const setListed = (subject: string, listed: boolean) => replaceCurrent(l => [{ ...l, subjects: [...l.subjects.filter(s => s !== subject), ...listed ? [subject] : []] }])
export const replaceListed = (former: string, key: string) => replaceCurrent(l => [{ ...l, subjects: [...new Set(l.subjects.map(s => s === former ? key : s))] }])

export const listTitle = (list: List): string => list.name || t("My watchlist")
