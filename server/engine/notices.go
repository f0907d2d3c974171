package engine

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
)

// answerWithNotices answers a resolved ranking and adds its notices.
func (p *plan) answerWithNotices(q protocol.Query, c *protocol.Change, sc *scratch, r *protocol.Result) (err error) {
	audited := p.describe(q, c, sc)
	// The audit finds the returned subjects by key, which a result for encoding only may lack.
	encodeOnly := r.EncodeOnly
	r.EncodeOnly = false
	sc.dayRefs = sc.dayRefs[:0] // a ranking of no dates does not set them
	err = p.answerResolved(q, c, sc, r)
	if r.EncodeOnly = encodeOnly; err != nil {
		return err
	}
	r.Notices, err = p.notices(&audited, r.Subjects, sc, nil)
	return err
}

// completeAudit adds what a ranking has found.
func (p *plan) completeAudit(audited *screen.Ranking, returned []*protocol.Subject, sc *scratch) {
	if audited.Matches = audited.Subjects.Numbers; audited.Where != "" {
		audited.Matches = p.Numbers
	}
	if p.grouping == byDay {
		audited.Days = candidatesByDay(sc.dayRefs)
	} else {
		for _, s := range returned {
			n, _ := p.Root.Find(s.Key)
			audited.Returned = append(audited.Returned, n)
		}
	}
	audited.FormulaTables = p.formulaReads(sc).Tables
	audited.Formulas = sc.formulas.Columns
	if p.Newest {
		audited.Shown = p.Table
	}
}

// describe returns what the audit of a ranking needs from the plan before it runs, which changes
// it.
func (p *plan) describe(q protocol.Query, c *protocol.Change, sc *scratch) screen.Ranking {
	audited := screen.Ranking{Asked: q, Column: p.Column, Condition: p.condition(q, c, sc.engine)}
	switch q := q.(type) {
	case *protocol.Snapshot:
		audited.Timestamp, audited.Listed = c.When(q.Timestamp), q.Subjects
	case *protocol.SelectSnapshot:
		audited.Timestamp = c.When(q.Timestamp)
	}
	if !p.Set.IsWholeTopic() || !p.Distinct {
		var own model.Resolver // that of sc holds the plan's list
		audited.Subjects.Numbers = p.Root.Distinct(&sc.Resolver, slices.Clone(p.Root.Matching(&p.Set, p.Numbers, &own)))
	}
	return audited
}

// candidatesByDay returns the reports that were ranked on each day. The result is not nil.
func candidatesByDay(refs []dayRef) [][]pit.Current {
	days := [][]pit.Current{}
	for len(refs) > 0 {
		day := make([]pit.Current, sameDay(refs))
		for i := range day {
			day[i] = pit.Current{Number: refs[i].Subject, Report: refs[i].Cursor.Report(int(refs[i].Position))}
		}
		days, refs = append(days, day), refs[len(day):]
	}
	return days
}
