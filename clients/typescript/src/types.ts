import type { Bindable } from "./expression.js"
import type { components } from "./schema.js"

/** All types of requests and responses, by their names in the OpenAPI description. */
export type Schemas = components["schemas"]

export type Screen = Bindable<Schemas["ScreenQuery"]>
export type Groups = Bindable<Schemas["GroupsQuery"]>
export type Filter = Schemas["ScreenFilter"]
export type History = Schemas["HistoryResponse"]
export type Row = Schemas["ScreenRow"]
export type Notice = Schemas["Notice"]
export type Problem = Schemas["Problem"]
export type Staleness = Schemas["Staleness"]
