package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// A formula with a function of the universe, such as rank(pe), needs the subjects of all shards if
// it reads a split table. A shard cannot compute such a formula when an expression asks for its
// value, because only a Plan talks to other shards. The plan therefore evaluates the formula
// beforehand (see prepareFormulas), and leaves the values in a Share.

// Share holds the values that all shards have computed together for a query, as far as they belong
// to this shard's subjects. Unlike the values in the cache, they cannot be evicted while the query
// runs. A View has a Share only if the query runs on several shards.
//
// The type is unrelated to the method Exchange.Share, which merges a value across shards, and to
// asof.ShareBasis, which concerns stock splits.
type Share struct {
	// formulas maps the cache key of a formula at a moment to its values, indexed by chunk and then
	// by row. Only this shard's subjects have values.
	formulas map[derivedKey][][]float64
	// newestDays and fixedDays hold the newest days of split tables (plan_newest.go).
	newestDays map[newestKey]int64
	fixedDays  map[int]int64
}

// put stores the values of a formula.
func (s *Share) put(key *derivedKey, chunks [][]float64) {
	if s.formulas == nil {
		s.formulas = map[derivedKey][][]float64{}
	}
	s.formulas[*key] = chunks
}

// copyRowValues prepares one moment of a formula's history (history.go). For each formula in reads
// that needs other shards, it copies the values at that moment into the session's Share. It copies
// only the chunks that contain rows.Subjects.
//
// The values come from the Share source or, if they are not there, from the cache. copyRowValues
// reports whether all formulas were available, and otherwise copies nothing.
func (s *Session) copyRowValues(rows *Rows, source *Share, reads *model.Reads) bool {
	service := s.universe.service
	view := View{Root: s.universe.Root, History: s.universe.History, Share: source}
	// This universe serves only to compute the cache keys at the moment, and needs no members.
	u, _ := service.openEvaluation(s.universe.ctx, view, &rows.Evaluation)
	defer service.release(u)
	// The flag manyDates is part of a formula's cache key, because a computation along many dates
	// may round differently. Service.alongMoments, which later reads the values, sets the flag for
	// daily tables, so the same rule must apply here.
	u.dates.manyDates = isDaily(u.Root, rows.Moment.Own())
	formulas := s.universe.Root.SplitFormulas(reads)
	if u.reader.Err() != nil {
		// The caller goes on to evaluate the formulas, which reports the error.
		return false
	}
	available := u.across.copyCachedFormulas(u.Share, formulas)
	if available < len(formulas) {
		return false
	}
	target := s.universe.Share
	for _, f := range formulas {
		key := u.across.column(f).key
		sourceChunks := source.formulas[key]
		targetChunks := target.formulas[key]
		for _, n := range rows.Subjects {
			if targetChunks == nil {
				targetChunks = make([][]float64, len(sourceChunks))
				target.put(&key, targetChunks)
			}
			if chunk := n >> model.ChunkBits; targetChunks[chunk] == nil {
				targetChunks[chunk] = slices.Clone(sourceChunks[chunk])
			}
		}
	}
	return true
}
