package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Share is what the stages of one query have computed for the local steps of a shard.
type Share struct {
	formulas map[derivedKey][][]float64 // of the universe, by chunk; only own subjects have values
}

func (s *Share) put(key *derivedKey, chunks [][]float64) {
	if s.formulas == nil {
		s.formulas = map[derivedKey][][]float64{}
	}
	s.formulas[*key] = chunks
}

// holdRows copies the chunks that rows need from another Share, or the cache, to that of the
// session. It reports whether all of them were there.
func (s *Session) holdRows(rows *Rows, from *Share, reads *model.Reads) bool {
	u, _ := s.universe.service.openEvaluation(s.universe.ctx, View{Root: s.universe.Root, History: s.universe.History, Share: from}, &rows.Evaluation)
	defer s.universe.service.release(u)
	u.dates.manyDates = isDaily(u.Root, rows.Slot) // as in eachMoment
	list := s.universe.Root.SplitFormulas(reads)
	if u.reader.Err() != nil || u.across.holdFormulas(u.Share, list) < len(list) {
		return false // Plan.Formulas reports the error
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

// encodeMoment returns the moment of a row's evaluation. It has the names of report types, whose
// numbers differ between nodes.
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

func decodeMoment(rt *model.Root, slot int, moment string) (model.Evaluation, error) {
	in := partial.NewReader([]byte(moment))
	e := model.Evaluation{Slot: slot, At: in.Instant(), OthersKnown: in.Instant(),
		Filter: series.Filter{HasKnown: in.Bool(), Known: in.Int64(), Ranked: in.Bool(), NoTypes: in.Bool()}}
	for in.More() {
		typ, ok := rt.FindType(in.String()) // all shards know all report types
		e.Filter.Types = append(e.Filter.Types, typ)
		if !ok {
			in.Fail()
		}
	}
	return e, in.Close()
}
