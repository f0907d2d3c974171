// The server's errors and notices in the words of the console's forms. The server names the fields of its HTTP API.
import { t } from "./words.js"

const labels = (): Record<string, string> => ({
  where: t("Condition"), among: t("Only among"), columns: t("Columns"), sort: t("Sort by"), field: t("Sort by"), by: t("Group by"),
  top_per: t("Top per group"), "top_per.by": t("Top per group"), "top_per.limit": t("Top per group"),
  ids: t("Indicators"), subjects: t("Subject keys"), "selection.id": t("Kind of tag"), "selection.topic": t("Topic"), params: t("Parameters"),
  fresh: t("Maximum age"), report_type: t("Report type"), report_types: t("Report type"), limit: t("Rows"),
  at: t("Date"), timestamp: t("Date"), known_at: t("Known at"), from: t("From"), to: t("To"),
  price: t("Price"), weight: t("Weight"), quantiles: t("Quantiles"), benchmark: t("Benchmark"), delay: t("Trade at"), zero_is_loss: t("A last price of 0"),
})

// Many names of fields are ordinary words too, so they count only in these places.
const placesOfFields = [
  /^[a-z_.]+(?=: )/, /(?<=\b(?:set|raise) )[a-z_]+(?= to\b|$)/, /\b(?:known_at|report_types|top_per|zero_is_loss)\b/, /\bfresh(?= leaves out)/,
  /^from(?= \S+ is after to )/, /(?<=^from \S+ is after )to\b/,
]

// A quoted text is matched too, so that the names and values of users stay as they are.
const fields = new RegExp([/"(?:[^"\\]|\\.)*"/, ...placesOfFields].map(pattern => pattern.source).join("|"), "g")

// inPlainWords replaces the names of fields by their labels, and removes what only concerns programs.
export function inPlainWords(message: string): string {
  const named = labels()
  return message
    .replace(/^(?:body, byte \d+, )?field "([^"]+)": /, "$1: ")
    .replace(/^at: (\S+) is before the first \w+$/, `“${named.to}” $1 is before “${named.from}”`)
    .replace(fields, name => Object.hasOwn(named, name) ? `“${named[name]}”` : name)
    .replace(/^(\S+ \S+ is after \S+ [\d-]+)T23:59:59Z$/, "$1") // A date in a form means its whole day.
    .replace(/ \(-report-types [^)]*\)/, "")
    .replace(/^(?:\/\S+|[A-Z_]+)(?= requires )/, "This")
}

// messageOf returns what a page says about an error. A proxy responds with 502 or 504 for a server that is gone.
export const messageOf = (error: Error & { status?: number }): string =>
  [0, 502, 504].includes(error.status!) ? t("The server does not answer") : inPlainWords(error.message)
