package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Share holds what the stages of one query have computed for the local steps of a shard.
type Share struct {
	// formulas holds the values of formulas with functions of the universe, by chunk. Only this
	// shard's subjects have values.
	formulas map[derivedKey][][]float64
}

func (s *Share) put(key *derivedKey, chunks [][]float64) {
	if s.formulas == nil {
		s.formulas = map[derivedKey][][]float64{}
	}
	s.formulas[*key] = chunks
}

// holdRows copies the formula values that rows need into the session's Share. It copies whole
// chunks, from the Share from or from the cache. It reports whether all values were available.
func (s *Session) holdRows(rows *Rows, from *Share, reads *model.Reads) bool {
	view := View{Root: s.universe.Root, History: s.universe.History, Share: from}
	u, _ := s.universe.service.openEvaluation(s.universe.ctx, view, &rows.Evaluation)
	defer s.universe.service.release(u)
	// manyDates is part of the cache key, so it must have the same value as in alongMoments.
	u.dates.manyDates = isDaily(u.Root, rows.Slot)
	list := s.universe.Root.SplitFormulas(reads)
	if u.reader.Err() != nil || u.across.holdFormulas(u.Share, list) < len(list) {
		// The stage that evaluates the missing formulas reports any error.
		return false
	}
	for _, f := range list {
		key := u.across.column(f).key
		all := from.formulas[key]
		kept := s.universe.Share.formulas[key]
		for _, n := range rows.Subjects {
			if kept == nil {
				kept = make([][]float64, len(all))
				s.universe.Share.put(&key, kept)
			}
			if chunk := n >> model.ChunkBits; kept[chunk] == nil {
				kept[chunk] = slices.Clone(all[chunk])
			}
		}
	}
	return true
}

// encodeMoment encodes the moment of an evaluation for other shards. It encodes report types by
// name, because their numbers differ between nodes.
func encodeMoment(rt *model.Root, e *model.Evaluation) string {
	var w partial.Writer
	w.Instant(e.At)
	w.Instant(e.OthersKnown)
	w.Bool(e.Filter.HasKnown)
	w.Int64(e.Filter.Known)
	w.Bool(e.Filter.Ranked)
	w.Bool(e.Filter.NoTypes)
	for _, typ := range e.Filter.Types {
		w.String(rt.Types()[typ])
	}
	return string(w)
}

// decodeMoment decodes the result of encodeMoment as an evaluation of the table in a slot.
func decodeMoment(rt *model.Root, slot int, moment string) (model.Evaluation, error) {
	in := partial.NewReader([]byte(moment))
	e := model.Evaluation{Slot: slot, At: in.Instant(), OthersKnown: in.Instant(),
		Filter: series.Filter{HasKnown: in.Bool(), Known: in.Int64(), Ranked: in.Bool(), NoTypes: in.Bool()}}
	for in.More() {
		// All shards know all report types, so an unknown type means that the message is malformed.
		typ, ok := rt.FindType(in.String())
		e.Filter.Types = append(e.Filter.Types, typ)
		if !ok {
			in.Fail()
		}
	}
	return e, in.Close()
}
