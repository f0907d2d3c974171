import { dayOf } from "./dates.js"

type Item = number | string | Date | { date: string }

/** The value of a parameter. A Date at local midnight stands for that day, and any other Date for its UTC day. */
export type Param = Item | boolean | null | readonly Item[]

/** An expression with its values, which are sent apart from its text. */
export class Expression {
  constructor(readonly texts: readonly string[], readonly values: readonly (Param | Expression)[]) {}

  toString(): never {
    throw new TypeError("an expression cannot be joined into a string; nest it in another expr`...`")
  }

  toJSON(): never {
    throw new TypeError("this request has no parameters; use a screen")
  }
}

/** Binds each value as a parameter: expr`pe < ${max}`. A nested expression is put in brackets. */
export function expr(texts: TemplateStringsArray, ...values: (Param | Expression)[]): Expression {
  return new Expression(texts, values)
}

/** A request whose expressions may come from expr. */
export type Bindable<T> = {
  [K in keyof T]: K extends "where" | "among" | "of" | "by" ? T[K] | Expression : K extends "params" ? Record<string, Param> : Bindable<T[K]>
}

function encoded(value: Param): unknown {
  if (value === undefined) throw new TypeError("a parameter is undefined; use null for a missing value")
  if (value instanceof Date) return { date: dayOf(value) }
  return Array.isArray(value) ? value.map(encoded) : value
}

/** Returns the body of a request: its expressions as texts, and their values in params. */
export function bind(request: { params?: Record<string, Param> }): object {
  const params = new Map(Object.entries(request.params ?? {}))
  const textOf = (value: Param | Expression): string => {
    if (value instanceof Expression) return `(${plain(value)})`
    let name = `p${params.size + 1}_` // a digit after it cannot make another name
    while (params.has(name)) name = `_${name}`
    params.set(name, value)
    return `$${name}`
  }
  const plain = (part: unknown): unknown => {
    if (part instanceof Expression) return part.texts.reduce((text, next, i) => text + textOf(part.values[i - 1]) + next)
    if (Array.isArray(part)) return part.map(plain)
    if (typeof part !== "object" || part === null || part instanceof Date) return part
    return Object.fromEntries(Object.entries(part).map(([name, value]) => [name, plain(value)]))
  }
  const body = plain({ ...request, params: undefined }) as object
  return params.size ? { ...body, params: Object.fromEntries([...params].map(([name, value]) => [name, encoded(value)])) } : body
}
