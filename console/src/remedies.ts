// The remedies of notices and errors as changes of a query. Their messages end with the remedy in words (docs/reference/notices.md).
import { conditionOf, filtersOf, filterText } from "./conditions.ts"
import { columnsOf, columnsText, keysOf } from "./query.js"
import type { Notice, Query } from "./types.ts"
import { fill, t } from "./words.js"

export interface Remedy {
  label: string
  change: Partial<Query>
}

// withTTM replaces an indicator by its twelve-month sum where a screen shows, sorts or filters by it directly.
function withTTM(q: Query, id: string): Partial<Query> | null {
  const sum = `ttm(${id})`, name = `${id}_ttm`, columns = columnsOf(q.columns), keys = keysOf(q.sort), filters = filtersOf(q.where)
  if (q.kind !== "screen" || ![...columns, ...keys, ...filters].some(part => part.of === id)) return null
  const shown = columns.some(c => c.of === id && !c.as)
  return {
    columns: columnsText(columns.map(c => c.of === id ? { as: c.as ?? name, of: sum } : c)),
    sort: keys.map(k => `${k.of !== id ? k.of : shown ? name : sum} ${k.order}`).join(", "),
    where: conditionOf(filters.map(f => f.of === id ? filterText(sum, f.op!, f.values) : f.text)),
  }
}

// remediesOf returns the remedies of a notice or an error that can be applied to a query. titleOf names an indicator in a label.
export function remediesOf({ message }: Pick<Notice, "message">, q: Query, titleOf = (id: string) => id): Remedy[] {
  const remedies: Remedy[] = []
  const offer = (pattern: RegExp, label: string, change: (found: string) => Partial<Query> | null, name = (found: string) => found) => {
    const found = pattern.exec(message)?.[1], part = found && change(found)
    if (part) remedies.push({ label: fill(label, name(found)), change: part })
  }
  offer(/write ttm\(([\p{L}\p{N}_]+)\)/u, t("Use twelve months of {0}"), id => withTTM(q, id), titleOf)
  offer(/(?:set report_types to "|\(-report-types )([^"'\\)]+)[")]/, t("Use only {0} reports"), type => ({ type }))
  offer(/set known_at to ([\d-]+)/, t("Use what was known on {0}"), known => ({ known }))
  offer(/(?:ends on|is of) ([\d-]+)[,;] (?:so )?set at to that date/, t("Go to {0}"), at => ({ at }))
  offer(/set from to ([\d-]+)/, t("Leave out reports before {0}"), from => ({ from }))
  return remedies
}
