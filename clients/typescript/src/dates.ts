const DAY = 86_400_000

/** Returns the calendar day of a Date at midnight in a local zone other than UTC, as from new Date(2024, 0, 9). */
export function localMidnight(date: Date): string | undefined {
  const year = date.getFullYear(), month = date.getMonth(), day = date.getDate()
  // Comparing with the start of the day also covers a day whose clocks skip midnight.
  if (date.getTime() % DAY === 0 || date.getTime() !== new Date(year, month, day).getTime()) return undefined
  return new Date(Date.UTC(year, month, day)).toISOString().slice(0, 10)
}

/** Returns the day for which a Date stands: its own if it is a local midnight, and otherwise its UTC day. */
export function dayOf(date: Date): string {
  return localMidnight(date) ?? date.toISOString().slice(0, 10)
}
