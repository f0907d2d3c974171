// Which values the option adjusted of a period or recent query changes.
import { isCalled } from "./fields.ts"
import { namesIn, unquoted } from "./syntax.ts"
import type { Formula, Indicator, Table } from "./types.ts"

// indicatorNamed returns the indicator that a name stands for, also through a formula that only renames it.
export function indicatorNamed(table: Table, name: string): Indicator | undefined {
  const formula = table.formulas?.find(f => f.id === name)
  return formula ? indicatorNamed(table, unquoted(formula.expression.trim())) : table.indicators.find(i => i.id === name || i.code === name)
}

// withoutRatios returns the tables that have no split ratios for another table.
export const withoutRatios = (tables: Table[]) => tables.filter(table => !tables.some(other => other !== table && isCalled(table, other.splits?.split(".")[0] ?? "")))

// followsSplits reports whether the server adjusts an indicator, or any input of a formula.
// A table that the catalog lacks is assumed to have splits if the formula's own table does.
export function followsSplits(table: Table, id: string, catalog: Table[] = [table], visited = new Set<Formula>()): boolean {
  const formula = table.formulas?.find(f => f.id === id)
  if (!formula) {
    const indicator = indicatorNamed(table, id)
    return !!table.splits && !!(indicator?.per_share || indicator?.shares)
  }
  if (visited.has(formula)) return false
  visited.add(formula)
  return namesIn(formula.expression).some(({ qualifier, name }) => {
    const from = qualifier ? catalog.find(other => other.name === qualifier) : table
    return from ? followsSplits(from, name, catalog, visited) : !!table.splits
  })
}
