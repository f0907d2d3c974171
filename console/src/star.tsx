// The controls of watchlists on other pages.
import { h } from "preact"
import { choose, listTitle, setListed, useLists } from "./lists.ts"
import { Choice, Unsaved } from "./parts.jsx"
import { fill, t } from "./words.js"

// Star adds a subject to the current list, or removes it.
export function Star({ subject }: { subject: string }) {
  const { current } = useLists(), listed = current.subjects.includes(subject), label = fill(t("Keep {0} in {1}"), subject, listTitle(current))
  return <button type="button" class="star" data-star={subject} aria-pressed={listed} aria-label={label} title={label} onClick={() => setListed(subject, !listed)} />
}

// ListChoice selects the current list, if there are several.
export function ListChoice() {
  const { lists, current } = useLists()
  return lists.length > 1 ? <Choice name="watchlist" aria-label={t("The list that stars add to")} value={current.name} change={choose} options={lists.map(l => [l.name, `★ ${listTitle(l)}`])} /> : null
}

export const UnsavedLists = () => useLists().unsaved ? <Unsaved /> : null
