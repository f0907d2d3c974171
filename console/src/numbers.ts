// Numbers for people. The command line follows the same rules (docs/guides/formulas.md), and both are tested against one table of cases.
import type { Style } from "./types.ts"

const formatPattern = /^(#,##)?0(?:\.(0{1,12}))?([%KMB]?)$/
const formatScales: Record<string, number> = { "": 1, K: 1e3, M: 1e6, B: 1e9 }
const english: [string, number][] = [["T", 1e12], ["B", 1e9], ["M", 1e6]]
const chinese: [string, number][] = [["万亿", 1e12], ["亿", 1e8], ["万", 1e4]]

function fixed(v: number, decimals: number, grouped: boolean): string {
  const [whole, fraction] = Math.abs(v).toFixed(decimals).split(".")
  const digits = (grouped ? whole.replace(/\B(?=(\d{3})+$)/g, ",") : whole) + (fraction ? `.${fraction}` : "")
  return v < 0 && /[1-9]/.test(digits) ? `-${digits}` : digits
}

function automatic(v: number, unit: string, language: string): string {
  const size = Math.abs(v), rounded = Number(size.toPrecision(4))
  if (rounded >= 1e15 || size > 0 && rounded < 1e-4) return v.toExponential(3)
  if (size >= (language === "zh" && unit ? 1e4 : 1e6)) {
    const [suffix, scale] = (language === "zh" ? chinese : english).find(([, scale]) => rounded >= scale)!
    return (Math.sign(v) * rounded / scale).toPrecision(4) + suffix
  }
  if (Number.isInteger(v) || size >= 1e5) return fixed(v, 0, true)
  return size >= 1 ? fixed(v, 2, true) : v.toPrecision(4)
}

export function formatNumber(v: number, { unit = "", format = "" }: Style, language: string): string {
  const [valid, grouped, decimals = "", suffix] = formatPattern.exec(format) ?? []
  if (suffix === "%") return `${fixed(v * 100, decimals.length, !!grouped)} %`
  if (valid && !(suffix && language === "zh")) return fixed(v / formatScales[suffix], decimals.length, !!grouped) + suffix
  if (unit === "%" || unit === "percent") return `${fixed(v, 1, true)} %`
  return unit.endsWith("/share") ? fixed(v, 2, true) : automatic(v, unit, language)
}

// formatCompact is formatNumber for the console, whose columns are narrow: it rounds a large amount to a few digits, as in 769B.
// That applies to amounts without a format, and to those that outgrow the scale of their format, such as 769,123M.
// Chinese amounts keep their four digits, because each unit is 10,000 times the one before.
export function formatCompact(v: number, style: Style, language: string, digits: number): string {
  const text = formatNumber(v, style, language)
  const shortened = formatPattern.test(style.format ?? "") ? /^-?[\d,]{4,}(\.\d+)?[KMB]$/ : /[MBT]$/
  if (!shortened.test(text)) return text
  const rounded = Number(v.toPrecision(digits))
  if (Math.abs(rounded) >= 1e15) return v.toExponential(3)
  const unit = english.find(([, scale]) => Math.abs(rounded) >= scale)
  return unit ? (rounded / unit[1]).toPrecision(digits) + unit[0] : text
}
