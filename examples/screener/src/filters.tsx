// The customer's filters. They are sent as data, so no input can become an expression.
import type { Screen } from "kamaitachi"
import { useState } from "preact/hooks"
import { columns, type ColumnID } from "./columns.js"
import { toggled } from "./store.js"

/** A filter as it was typed. */
export interface Draft { column: ColumnID; low?: string; high?: string; text?: string; chosen?: string[] }

function isReversed({ column, low, high }: Draft) {
  return !!low && !!high && (columns[column].kind === "date" ? low > high : Number(low) > Number(high))
}

/** Returns the filter of a draft, or none while it is empty or reversed. */
export function filtersOf(draft: Draft): NonNullable<Screen["filters"]> {
  const { column, low, high, text, chosen } = draft, { kind, unit } = columns[column]
  if (kind === "text") return text?.trim() ? [{ column, contains: text.trim() }] : []
  if (kind === "set") return chosen?.length ? [{ column, in: chosen }] : []
  if (!low && !high || isReversed(draft)) return []
  if (kind === "date") return [{ column, from: low || undefined, to: high || undefined }]
  // Without the rounding, 256.1 thousands would be slightly more than 256,100.
  const bound = (typed?: string) => typed ? Number((Number(typed) * 10 ** (unit?.[1] ?? 0)).toPrecision(15)) : undefined
  return [{ column, min: bound(low), max: bound(high) }]
}

const limits = {
  text: { type: "search", maxLength: 60 },
  number: { type: "number", step: "any", min: -1e12, max: 1e12 },
  date: { type: "date", min: "1900-01-01", max: "2999-12-31" },
} as const

export function Filter({ draft, onChange, onRemove }: { draft: Draft; onChange(draft: Draft): void; onRemove(): void }) {
  const { title, kind, unit, choices, format } = columns[draft.column], chosen = draft.chosen ?? []
  const [initial] = useState(draft) // the inputs keep their own text, which may be incomplete
  const input = (field: "low" | "high" | "text", label: string) => kind !== "set" &&
    <input {...limits[kind]} aria-label={`${title} ${label}`} placeholder={label} defaultValue={initial[field]}
      onInput={({ currentTarget: { value, validity } }) => onChange({ ...draft, [field]: validity.valid ? value : "" })} />
  return <div class={`filter ${kind}`} role="group" aria-label={title}>
    <div class="bar"><b>{title}{unit && `, ${unit[0]}`}</b><button aria-label={`Remove ${title}`} onClick={onRemove}>×</button></div>
    <div class="chips">
      {kind === "text" ? input("text", "contains") : <>{input("low", "from")}{input("high", "to")}</>}
      {choices?.map(choice =>
        <button aria-pressed={chosen.includes(choice)} onClick={() => onChange({ ...draft, chosen: toggled(chosen, choice) })}>{format(choice)}</button>)}
    </div>
    {isReversed(draft) && <small class="problem" role="alert">Not applied: the range ends before it begins.</small>}
  </div>
}
