// What an expression may have, in short. The whole language is in docs/reference/expressions.md.
import { h } from "preact"
import { functions } from "./functions.ts"
import { t } from "./words.js"

const calls = family => functions.filter(f => f.family === family).map(f => f.example)

const language = [
  ["Compare", ["x > 1.5e9", "x between 5% and 10%", "x in (1, 2)", "x is missing"]],
  ["Combine", ["a and b", "a or b", "not (a)"]],
  ["Texts and tags", ['name contains "x"', 'tag("concept") has "x"', 'topic has "x"']],
  ["Calculate", ["+ - * / ^", ...calls("values")]],
  ["Over periods", calls("periods")],
  ["Among all subjects", calls("universe")],
]

export const Help = () => <details class="help wide">
  <summary>{t("Operators and functions")}</summary>
  <dl>{language.map(([name, examples]) => <div key={name}><dt>{t(name)}</dt><dd>{examples.map(e => <code key={e}>{e}</code>)}</dd></div>)}</dl>
</details>
