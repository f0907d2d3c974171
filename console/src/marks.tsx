// Rises and falls. A sign or an arrow always comes with their colour.
import { h } from "preact"
import { display } from "./fields.ts"
import type { Live } from "./live.ts"
import type { Style, Tick, Value } from "./types.ts"
import { fill, languageNow, t } from "./words.js"

// Marked shows a value. One that is itself a change has a sign, and any other an arrow for its last tick.
export function Marked({ value, style, tick }: { value: Value; style: Style; tick?: Tick }) {
  const text = display(value, style), direction = !style.signed || typeof value !== "number" || !/[1-9]/.test(text) ? undefined : value > 0 ? "rose" : "fell"
  // The key restarts the animation.
  return <span key={tick && String(value)} class={direction} data-tick={tick}>
    {direction === "rose" && "+"}{text}{tick && !style.signed && <span class={`arrow ${tick}`} role="img" aria-label={tick === "rose" ? t("rose") : t("fell")} />}
  </span>
}

// clockTime returns a local time of day, with its date unless that is today.
function clockTime(seconds: number): string {
  const time = new Date(1000 * seconds), today = time.toDateString() === new Date().toDateString()
  return time.toLocaleString(languageNow(), { dateStyle: today ? undefined : "medium", timeStyle: "short", hourCycle: "h23" })
}

export function stateName({ state, stale }: Pick<Live, "state" | "stale">): string {
  if (stale) return fill(t("Delayed since {0}"), clockTime(stale.since))
  return state === "connecting" ? t("Connecting…") : state === "failed" ? t("Stopped") : t("Live")
}

export const LiveState = ({ state, stale }: Pick<Live, "state" | "stale">) =>
  <span class={`state ${state === "live" ? "ok" : state === "failed" ? "failing" : ""}`} data-live={state} title={stale?.message} aria-live="polite">{stateName({ state, stale })}</span>
