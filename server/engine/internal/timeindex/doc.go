// Package timeindex arranges the history of tables by time. Series lie by subject, so a screen at a
// past date misses the processor's cache for each value. In the index, the reports that are current
// at one date lie together.
//
// The unit is a chunk of 256 subjects. Each of its parts is built when a query first needs it:
//
//   - The order of its reports by date (order.go). A Section is the result of a search in it.
//   - A stored column, in that order (column.go).
//   - The results of a function over time, for each report and state of knowledge (results.go).
//   - The splits of its subjects, on which such results may depend (splits.go).
//   - For a daily table, in place of the first three: a month (month.go), and a stored column of
//     that month (monthsection.go).
//
// Invariants:
//
//   - A write costs nothing here. The next query finds the subjects whose series have another
//     version, and patches the index with that set (patch.go). The caller reads those subjects from
//     their series. So one index serves earlier and later roots.
//   - No part refers to a series, so history can be evicted.
//   - The Cache may drop or decline any part at any time. The caller then reads the series.
//   - A load error stays in the series.Reader, and nothing is cached after it.
package timeindex
