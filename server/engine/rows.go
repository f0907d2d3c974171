package engine

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// answerRow answers all reports of one subject, oldest first.
func (p *plan) answerRow(q *protocol.Get, sc *scratch, r *protocol.Result) error {
	var s series.Cursor
	for _, n := range p.Numbers {
		var err error
		if s, err = p.Root.OpenSeries(&sc.Reader, p.Slot, n); err != nil {
			return err
		}
	}
	if !s.Exists() {
		return protocol.Errorf(protocol.CodeNotFound, "subject %q has no rows in table %q", q.Subject,
			p.Root.Catalog().Table(p.Slot).Name)
	}
	sc.refs = p.appendRows(sc.refs[:0], s, series.Earliest, series.Latest, p.Numbers[0])
	if err := sc.checkSize(len(sc.refs), len(p.columns)); err != nil {
		return err
	}
	r.Groups = append(r.Groups, int32(len(sc.refs)))
	r.Stamps = append(r.Stamps, s.Stamp())
	p.fillRefs(sc.refs, r)
	return nil
}

// answerRows answers the reports within the dates of a page of subjects, oldest first, and counts
// all subjects that have any.
func (p *plan) answerRows(sc *scratch, r *protocol.Result) error {
	sc.refs = sc.refs[:0]
	for _, n := range p.Numbers {
		sum := p.Table.Summary(n)
		if sum.Reports == 0 || sum.Newest.Date < p.From {
			continue
		}
		shown := r.Total >= p.Offset && r.Total-p.Offset < p.Limit
		if !shown && sum.Newest.Date <= p.To {
			r.Total++ // its newest report is within the range: nothing more needs to be known
			continue
		}
		s, err := p.Root.OpenSeries(&sc.Reader, p.Slot, n)
		if err != nil {
			return err
		}
		before := len(sc.refs)
		if s.Newest(&p.filter, p.From, p.To) >= 0 {
			r.Total++
			if shown {
				sc.refs = p.appendRows(sc.refs, s, p.From, p.To, n)
			}
		}
		stamp := s.Stamp()
		s.RetainRefs(sc.refs[before:])
		if len(sc.refs) == before {
			continue
		}
		if err := sc.checkSize(len(sc.refs), len(p.columns)); err != nil {
			return err
		}
		r.Groups = append(r.Groups, int32(len(sc.refs)))
		r.Stamps = append(r.Stamps, stamp)
	}
	p.fillRefs(sc.refs, r)
	return nil
}

// appendRows appends, oldest first, the newest declaration of each report date within from and to.
// Of several report types it prefers the table's defaults (docs/internals/spec/semantics.md, rule
// 28).
func (p *plan) appendRows(refs []series.Ref, s series.Cursor, from, to int64, number uint32) []series.Ref {
	var defaults, latest series.Filter
	p.Root.DefaultTypes(p.Slot, &defaults.TypeChoice)
	start := len(refs)
	for i := s.Search(to); i < s.Len() && s.Date(i) >= from; i = s.After(i, &latest) {
		if len(refs) == start || s.Date(i) != s.Date(int(refs[len(refs)-1].Position)) {
			at := i
			if defaults.Ranked {
				at = max(i, s.NewestFrom(i, &defaults, s.Date(i)))
			}
			refs = append(refs, series.Ref{Cursor: s, Position: int32(at), Subject: number})
		}
	}
	slices.Reverse(refs[start:])
	return refs
}
