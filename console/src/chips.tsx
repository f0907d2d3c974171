// The filters of a screen as chips.
import { Fragment, h, type ComponentChildren } from "preact"
import { conditionOf, filtersOf, valueOf, type Filter } from "./conditions.ts"
import { brief, type Field, type Scope } from "./fields.ts"
import { fieldOfFilter, FilterEditor, operatorName } from "./filter.tsx"
import { Bars, useDistribution } from "./histogram.tsx"
import { withColumn } from "./picker.tsx"
import { Popover } from "./popover.tsx"
import { hindsight } from "./query.js"
import type { Change } from "./types.ts"
import { t } from "./words.js"

// exact shows a threshold in its field's style, with more digits if that would round it.
function exact(v: number, field: Field): string {
  return Number(v.toPrecision(3)) === v && Math.abs(v) >= 0.1 || v === 0 ? brief(v, { unit: field.unit, format: field.format?.endsWith("%") ? "0.0000%" : "" })
    : field.format?.endsWith("%") ? brief(v, { format: "0.000000000%" }) : v.toLocaleString("en-US", { maximumSignificantDigits: 15 })
}

function Label({ filter, scope, revision }: { filter: Filter; scope: Scope; revision: number }) {
  const field = filter.op ? fieldOfFilter(filter, scope) : null, values = filter.values.map(valueOf)
  const { value: distribution } = useDistribution(scope.q, field, revision)
  if (!field) return <code title={filter.text}>{filter.text}</code>
  const shown = values.map(v => typeof v === "number" ? exact(v, field) : v)
  return <>
    <span class="title" title={field.of}>{field.title}</span>{" "}<b>{filter.op === "between" ? shown.join(" – ") : `${operatorName(filter.op!)} ${shown.join("")}`.trim()}</b>
    {distribution && <Bars of={distribution} op={filter.op!} values={values.map(Number)} />}
  </>
}

const Chip = ({ kind, name, remove, children }: { kind: string; name: string; remove: () => void; children: ComponentChildren }) => <li class={`chip ${kind}`} data-chip={name}>
  {children}<button type="button" class="remove" aria-label={`${t("Remove")} ${name}`} title={t("Remove")} onClick={remove}>×</button>
</li>

// Chips reloads its histograms whenever revision changes.
export function Chips({ scope, tags, change, revision }: { scope: Scope; tags: string[]; change: Change; revision: number }) {
  const { q } = scope
  const chipsOf = (part: "where" | "among") => filtersOf(q[part]).map((filter, i, all) => {
    const replace = (text: string) => change({ [part]: conditionOf(all.map(f => f === filter ? text : f.text)) })
    const universe = part === "among" ? { ...scope, q: { ...q, among: "" } } : scope
    return <Chip key={`${part} ${i} ${filter.of}`} kind={part} name={filter.text} remove={() => replace("")}>
      <Popover name={t("Filter")} label={<>{part === "among" && <span class="dim">{t("Among")}</span>}<Label filter={filter} scope={universe} revision={revision} /></>}>{close =>
        <FilterEditor scope={universe} tags={tags} filter={filter} apply={text => { close(); replace(text) }} />}
      </Popover>
    </Chip>
  })
  const option = (name: string, value: string, cleared: Partial<typeof q>) => value &&
    <Chip kind="among" name={name} remove={() => change(cleared)}><span class="setting"><span class="title">{name}</span> <b>{value}</b></span></Chip>
  const add = (text: string, field?: Field) => change({
    where: conditionOf([...filtersOf(q.where).map(f => f.text), text]), columns: field?.type === "number" ? withColumn(q, field.of) : q.columns,
  })
  return <ul class="chips" aria-label={t("Filters")}>
    {chipsOf("among")}
    {option(t("Maximum age"), q.fresh === "none" ? t("any") : q.fresh, { fresh: "" })}
    {option(t("Known at"), q.known === hindsight ? t("now") : q.known, { known: "" })}{option(t("Report type"), q.type, { type: "" })}
    {option(t("Subjects"), q.topic ? "" : q.subjects, { subjects: "" })}{option(t("Top per group"), q.top && `${q.top} / ${q.per}`, { top: "", per: "" })}
    {chipsOf("where")}{option(t("Parameters"), q.params, { params: "" })}
    <li><Popover label={`+ ${t("Add filter")}`} name={t("Add filter")} kind="add">{close =>
      <FilterEditor scope={scope} tags={tags} apply={(text, field) => { close(); add(text, field) }} />}
    </Popover></li>
  </ul>
}
