// Keeping the titles and formats of an open page current.
import { useMemo, useRef } from "preact/hooks"
import { catalogOf } from "./fields.ts"
import { usePolled } from "./hooks.ts"
import type { Table, User } from "./types.ts"

const interval = 5000 // ms between two reads of the catalog

// useDefinitions returns some tables as they are defined now, because results follow a formula as soon as somebody changes it.
// The list is replaced only if a definition has changed. A failed read changes nothing, and the page's own queries show the outage.
export function useDefinitions(tables: Table[] | undefined, user: User) {
  const { value, reload } = usePolled(signal => catalogOf(user, signal), interval)
  const latest = useRef(value)
  latest.current = value ?? latest.current
  const current = (tables ?? []).map(table => ({ ...latest.current?.find(({ number }) => number === table.number) ?? table, unused: table.unused, subjects: table.subjects }))
  return { catalog: useMemo<Table[]>(() => current, [JSON.stringify(current)]), reload }
}
