// Package caches names the caches and accelerators of a node, so that tests and benchmarks can turn
// them off. None of them may change a result, so a node without any is the reference for a node
// with all.
//
// Each cache asks Switches.On where it admits an entry, and calls Switches.NoteUse where it serves
// a query. These are separate places on purpose: a test can then see that a cache which is off has
// served nothing, and that a cache which is on has been tested.
package caches

import (
	"strings"
	"sync/atomic"
)

// Set is a set of caches and accelerators. docs/internals/design.md#caches and
// server/engine/DESIGN.md describe them.
type Set uint64

// These are the members of a Set.
const (
	// Chunks evaluates a dense universe by chunks instead of as a list.
	Chunks Set = 1 << iota
	// StoredColumns are the copies of the columns of chunks.
	StoredColumns
	// DerivedColumns hold formulas, functions over time, adjusted values, report days and the
	// values of past dates. The next five members are stored in them, and are off without them.
	DerivedColumns
	Texts
	GroupNumbers
	Facts
	// Aggregates are the results of functions of the universe, in screens and in formulas.
	Aggregates
	// Summaries let windows resume after a tick.
	Summaries
	// TimeIndex includes the next two members, which are off without it.
	TimeIndex
	Months
	IndexedResults
	SortedIndexes
	RankColumns
	RowCaches
	AsOfViews
	FormulaViews
	// PastMembers are the members of topics on other days than today.
	PastMembers
	// KeySets are the subjects that a computed key of the function of() can name.
	KeySets
	// OwnedSets are the members of topics that a shard owns.
	OwnedSets
	// Programs are the compiled screens and units, with the usages for their notices.
	Programs
	Linking
	// Sheets are stored among the derived columns, and are off without them.
	Sheets
	DayPasses
	Sweeps
	LivePages
	// Diagnoses are the cached parts of notices: examples, suggested keys and traits of tables.
	Diagnoses
	NewestDays
	Censuses
	// ListOrders are the orders of the lists of prepared rankings.
	ListOrders
	DirectPath
	SearchIndex
	// Replies is the reply cache of a node, with the hot responses of its event loops.
	Replies
	// LeftOutSets are the overdue and delisted members of the topics of rankings.
	LeftOutSets

	// All has every member.
	All Set = 1<<iota - 1
)

// names has the name of each member, in the order of the bits.
var names = [...]string{
	"chunks", "stored columns", "derived columns", "texts", "group numbers", "facts", "aggregates",
	"summaries", "time index", "months", "indexed results", "sorted indexes", "rank columns",
	"row caches", "as-of views", "formula views", "past members", "key sets", "owned sets", "programs",
	"linking", "sheets", "day passes", "sweeps", "live pages", "diagnoses", "newest days",
	"censuses", "list orders", "direct path", "search index", "replies", "left-out sets",
}

// Members yields each member as a set of its own.
func (s Set) Members(yield func(Set) bool) {
	for member := Set(1); member != 0; member <<= 1 {
		if s&member != 0 && !yield(member) {
			return
		}
	}
}

// String lists the names of the members.
func (s Set) String() string {
	var listed []string
	for bit, name := range names {
		if s&(1<<bit) != 0 {
			listed = append(listed, name)
		}
	}
	return strings.Join(listed, ", ")
}

// Switches says which caches of one engine are off, and records which have served a query. In the
// zero value, all caches are on. Its methods are safe for concurrent use.
type Switches struct {
	// Off must not change after the first query.
	Off  Set
	used atomic.Uint64
}

// On reports whether a cache may be used.
func (s *Switches) On(cache Set) bool { return s.Off&cache == 0 }

// NoteUse records that a cache has served a query. Only its first call for a cache writes to
// memory, so queries on different cores do not contend.
func (s *Switches) NoteUse(cache Set) {
	if s.Used()&cache == 0 {
		s.used.Or(uint64(cache))
	}
}

// Used returns the caches that have served a query.
func (s *Switches) Used() Set { return Set(s.used.Load()) }
