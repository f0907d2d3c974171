package timeindex

import (
	"math"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// Function is a value that depends only on a subject's visible reports in one table, its fiscal
// years and its splits. It is missing for a subject without a visible report.
type Function struct {
	// ID and Column identify it within a table and a version of the catalog.
	ID     string
	Column int
	Types  string // identifies the report types and the rules of the filter; it is copied

	Adjusted bool // it depends on Splits
	Splits   Splits
	Admit    bool // begin to cache its results, if the cache has none
}

// results has the values of a function by state of knowledge. Queries fill it without a lock.
type results struct {
	version uint64          // of the order
	words   []atomic.Uint64 // the bits of a value xor unset, so that 0 is no value
	// checks has each word xor the fingerprint of the splits with which it was computed. A word
	// and a check of different queries do not match. It is nil unless the function is adjusted.
	checks []atomic.Uint64
}

// unset is a NaN that no computation returns.
const unset = protocol.MissingBits ^ 0x5550

// Recall is a lookup of a function's results, which the caller completes with Store.
type Recall struct {
	Pending     expr.Bits // the rows that the caller must compute
	Uncacheable expr.Bits // those of them whose values Store will not keep

	section      *Section
	results      *results
	fingerprints [model.ChunkRows]uint64
	dst          *[model.ChunkRows]float64
}

// Recall fills dst with the cached results of a function, and finds which of the wanted rows have
// none. It reports false if the function is not cached.
func (s *Section) Recall(call *Recall, f *Function, wanted expr.Bits, dst []float64) bool {
	uncacheable := s.Changed
	if f.Adjusted && !s.reader.fingerprint(&f.Splits, s.chunk, &call.fingerprints, &uncacheable) {
		return false
	}
	found := s.resultsOf(f)
	if found == nil {
		return false
	}
	s.reader.root.Switches().NoteUse(caches.IndexedResults)
	if !s.hasStates {
		s.hasStates = true
		for row, e := range &s.last {
			s.states[row] = s.order.knowledge.state(e, s.known)
		}
	}
	out, words, checks, pending := (*[model.ChunkRows]float64)(dst), found.words, found.checks, uncacheable
	for row, state := range &s.states {
		var word uint64
		if state == noState {
			uncacheable.Set(row)
		} else {
			word = words[state].Load()
		}
		if word == 0 || checks != nil && state != 0 && checks[state].Load() != word^call.fingerprints[row] {
			pending.Set(row)
			word = protocol.MissingBits ^ unset
		}
		out[row] = math.Float64frombits(word ^ unset)
	}
	call.Pending, call.Uncacheable = pending.And(wanted), uncacheable.And(wanted)
	call.section, call.results, call.dst = s, found, out
	return true
}

// resultsOf returns the results of a function, or nil.
func (s *Section) resultsOf(f *Function) *results {
	r, o := s.reader, s.order
	set := r.set(name{kind: resultsKind, slot: s.slot, column: f.Column, function: f.ID, types: f.Types}, f.Admit)
	if found := load[results](set, s.chunk); found != nil && found.version == o.version {
		return found
	}
	states := o.knowledge.count()
	bytes := 8 * states
	if f.Adjusted {
		bytes *= 2
	}
	if !r.mayBuild(set, s.chunk, bytes) {
		return nil
	}
	made := &results{version: o.version, words: make([]atomic.Uint64, states)}
	if f.Adjusted {
		made.checks = make([]atomic.Uint64, states)
	}
	made.words[0].Store(protocol.MissingBits ^ unset)
	r.cache.put(set, s.chunk, made, bytes)
	return made
}

// Active reports whether Section.Recall has succeeded since Reset.
func (r *Recall) Active() bool { return r.results != nil }

// Reset releases the results.
func (r *Recall) Reset() { r.section, r.results, r.dst = nil, nil, nil }

// Store takes the values of the pending rows, and returns the completed dst of Section.Recall.
func (r *Recall) Store(values []float64) []float64 {
	for row := range r.Pending.Rows {
		r.dst[row] = values[row]
		if r.Uncacheable.Has(row) {
			continue
		}
		state, word := r.section.states[row], math.Float64bits(values[row])^unset
		if r.results.checks != nil {
			r.results.checks[state].Store(word ^ r.fingerprints[row])
		}
		r.results.words[state].Store(word)
	}
	return r.dst[:]
}
