// The shapes of queries, and of the server's responses.
import type { Schemas } from "kamaitachi"
import type { empty } from "./query.js"

export type Query = typeof empty
export type Change = (part: Partial<Query>) => void
export type Value = number | string | boolean | string[] | null | undefined

export type User = Schemas["WhoamiResponse"]["data"]

// PageProps is what the frame passes to a page.
export interface PageProps {
  user: User
  theme: string
  hash: string
}

// Style selects how a number is displayed.
export interface Style {
  unit?: string
  format?: string
  signed?: boolean // the number is a change, so its sign means a rise or a fall
}

export type Indicator = Partial<Schemas["Indicator"]> & { id: string } // also a formula

export type Formula = Omit<Schemas["Formula"], "delete"> & { expression: string } // as it is stored

export type SavedScreen = Schemas["SavedScreen"]

export type Table = Omit<Schemas["Table"], "formulas"> & {
  formulas?: Formula[]
  forbidden?: boolean // to this user
  unused?: boolean // no subject has a report
  subjects?: number // that have a report, if they were counted
}

export type Topic = Schemas["ValueCount"]

// Known is what the server has: its tables, its topics and the kinds of its tags.
export interface Known {
  catalog: Table[]
  topics: Topic[]
  tags: string[]
  empty: boolean // it has no subject
}

export type Subject = Schemas["FullSubject"]

// Entry is a row of a ranking or a screen, as the server sends it.
export type Entry = Schemas["ScreenRow"]

export type Tick = "rose" | "fell"

// Row is a row of a result, as tables show it.
export interface Row {
  subject: string
  name: string
  rank: number | null
  group?: string
  report?: Record<string, string>
  data: Record<string, Value>
  ticks?: Record<string, Tick> // in a live result, set once a write has changed the row: how each number last moved
}

export type Notice = Schemas["Notice"]

export interface Answer {
  q: Query
  rows: Row[]
  total?: number
  universe?: number
  unknown?: number // subjects that lack the data to decide the condition
  leftOut?: number // subjects that are overdue or delisted
  notices?: Notice[]
  before?: { q: Query; rows: Row[] } | null // the same query at the previous position of the sliders
  error?: Error
}
