// Package asof decides what a read may see. It is the only home of the rules of
// docs/reference/as-of.md that depend on a query's dates.
//
// A query resolves its dates once, into a Moment. OfScreen and OfRanking hold all defaults, and
// OfRow gives the moment of one row of a history. Everything below a query only receives the
// moment, or derives another from it:
//
//   - Moment.In returns the Limits of one table, and Moment.SplitsIn those of its split ratios.
//   - Moment.For is the moment at which a formula of another table is computed.
//   - Moment.StepsIn and Moment.AtStep give the moments of the cross-sections in a window.
//   - Moment.Date and Moment.AtDate serve a query at many dates.
//
// # Keys of caches
//
// No cache chooses fields of a moment for its key. It uses one of these values whole:
//
//   - A value that is computed from one subject's reports has the Limits of each table that it
//     reads. Limits are narrowed to the dates that the table has, so dates that see the same
//     reports share a key. If the value depends on the query's day, it also has
//     Moment.AppendDayKey. If splits adjust it, it also has the Splits of each table.
//   - A value that depends on other subjects or shards, or that writes keep up to date, has the
//     Moment. Narrowed limits would not do, because they hold for one root of one node.
//
// All these types are comparable, and their keys as bytes are digests of the whole value. A new
// rule is therefore in every key as soon as it has a field. Only Moment.ForFormulas and
// Limits.AppendRulesKey take fields out of a key, each by name.
//
// A time is in seconds since 1970-01-01 UTC, and a day is in days since that date. A limit that is
// held as a time is series.Latest if it is not given.
package asof
