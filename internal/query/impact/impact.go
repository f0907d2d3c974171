// Package impact is what an engine tells its watches: what writes have touched, and what queries
// read. Both err only towards more.
package impact

import "github.com/kamaitachi/kamaitachi/protocol"

// Tracker records the changes of an engine for one consumer. It is safe for concurrent use.
type Tracker interface {
	// Take returns the changes since its last call, up to the state that queries see now. The first
	// call, and the first after Pause, starts the recording and reports that everything changed.
	Take() Changes
	// Pause stops the recording, which costs writes a little.
	Pause()
	// Changed is signalled when there is something to take. A new day is noticed only by Take.
	Changed() <-chan struct{}
	// Scope describes a screen or ranking of the newest data. Its errors are those of the query.
	Scope(query protocol.Message) (*Scope, error)
}

// Changes is the effect of some writes.
type Changes struct {
	Index      uint64            // of the last one
	Everything bool              // the catalog, the day or the whole store
	Attributes Subjects          // whose attributes changed, or that were added or removed
	Reports    map[int]*Subjects // by table
}

// In returns the subjects of a table, for adding to them.
func (c *Changes) In(table int) *Subjects {
	if c.Reports == nil {
		c.Reports = map[int]*Subjects{}
	}
	if c.Reports[table] == nil {
		c.Reports[table] = &Subjects{}
	}
	return c.Reports[table]
}

// Subjects is a set of subjects. The zero value is empty.
type Subjects struct {
	All  bool
	Keys map[string]struct{}
}

// maxKeys bounds the memory of a set. A larger one counts as all subjects.
const maxKeys = 1 << 15

// Add adds a subject, and keeps the string.
func (s *Subjects) Add(key string) {
	switch {
	case s.All || len(s.Keys) >= maxKeys:
		*s = Subjects{All: true}
	case s.Keys == nil:
		s.Keys = map[string]struct{}{key: {}}
	default:
		s.Keys[key] = struct{}{}
	}
}

// Empty reports whether the set, which may be nil, has no subject.
func (s *Subjects) Empty() bool { return s == nil || !s.All && len(s.Keys) == 0 }

// Scope is what a query reads. Apart from Query, it also holds for other values of the query's list
// of subjects and of its parameters.
type Scope struct {
	Query  protocol.Message // with its saved screen filled in
	Tables []int
	// Shared means that it may read any subject outside its universe or its list.
	Shared bool
	// Others reports whether of() may read one of some subjects; nil = the query lacks
	// that function. Any change of attributes can change which subjects it reads.
	Others func(changed *Subjects) bool
	// Separable means that neither a subject's row nor the order of two rows depends on the
	// list. The result for a list is then a subsequence of that for any larger list.
	Separable bool
	// ComparesSpans means that the result may depend on the spans of flows. Only a condition has
	// the rules for mixed spans, so a column with the same expression cannot replace it.
	ComparesSpans bool
	// Covers reports whether a subject is in the universe of Query now; nil = any may be.
	Covers func(key string) bool
	// Renamed returns the former keys in a list with their current keys, as they are now. Changes
	// names a subject by its former keys too.
	Renamed func(keys []string) []protocol.Renamed
	// Valid reports whether the catalog is still the one from which all this follows.
	Valid func() bool
	// Staleness says whether the node, or a feed of those tables, is behind now.
	Staleness func() protocol.Staleness
}

// Memo is what an engine remembers of the last result of one screen, so that the next costs only
// what has changed. A watch passes it as operation.Call.Prepared, to one call at a time. The zero
// value remembers nothing.
type Memo struct {
	State interface{ Bytes() int } // It belongs to the engine.
	// Reused is nil, unless the last call has left out rows that the call before it had too. Then
	// it has the earlier position of each row of the page, or -1 for a row that is in the result.
	// It is valid until the next call.
	Reused []int32
}

// Bytes returns the memory that the memo keeps.
func (m *Memo) Bytes() int {
	if m.State == nil {
		return 0
	}
	return m.State.Bytes()
}
