package engine

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// HasDerivedView reports whether a ranking has its sorted index already, so that it costs no more
// than its page. It may say no of one that has.
//
// It is asked before each ranking of a topic or selection, to decide where that runs, so it
// resolves no more than the name of an index takes.
func (e *Engine) HasDerivedView(q protocol.Query, c *protocol.Change) bool {
	var (
		set  model.SubjectSet
		rank *protocol.Ranking
		when protocol.Instant
		span *protocol.Range
	)
	switch q := q.(type) {
	case *protocol.Snapshot:
		set, rank, when, span = model.SubjectSet{Topic: q.Topic}, &q.Ranking, q.Timestamp, &q.Range
	case *protocol.SelectSnapshot:
		if q.Subject == "" {
			set, rank, when, span = model.SetOf(&q.Selection), &q.Ranking, q.Timestamp, &q.Range
		}
	}
	rt, v := e.root.Load(), q.Asked()
	if set.Topic == "" || len(v.ReportTypes) > 0 || len(v.IDs) == 0 || !rt.CanHaveIndex() {
		return false
	}
	p := plan{TableRef: derived.TableRef{Root: rt}}
	if p.resolveTable(v.Table) != nil {
		return false
	}
	var ok bool
	if p.first, ok = rt.Catalog().Readable(p.Slot).Column(v.IDs[0]); !ok {
		return false
	}
	p.filter.Knowledge = series.KnownBy(v.KnownAt)
	rt.DefaultTypes(p.Slot, &p.filter.TypeChoice)
	if p.resolvePage(rank, c) != nil || p.resolveDates(c.When(when), span) != nil || p.Empty {
		return true // it is refused or answered without looking at a subject
	}
	p.Set = set
	if protocol.LeavesOut(q) {
		if p.resolveDay(e, c.When(when), v.KnownAt); !p.leaveOutCached(e, rankingTime(q, c), v.KnownAt) {
			return false
		}
	}
	if rt.Catalog().HasFormulas(p.Slot) {
		var few [8]int
		if columns := appendNamedFormulas(few[:0], rt.Catalog(), p.Slot, q, c); len(columns) > 0 {
			formulas := asof.Evaluation{Columns: columns}
			p.setMoment(&formulas, e, rankingTime(q, c), v.KnownAt)
			return rt.FindFormulaView(&formulas, p.From).HasIndex(p.Set, p.Column)
		}
	}
	return rt.HasIndex(p.Slot, &p.filter, &p.DateRange, p.Set, p.Column)
}
