package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// explainState is the state that an explanation keeps between the runs of its program.
type explainState struct {
	*protocol.Explanation
	// number is the subject that is explained.
	number uint32
	// listed says which steps of functions over time appear in the explanation; see
	// expr.ListedSteps.
	listed []bool
}

// explainRun runs a program and fills in the parts of the explanation, if this node owns the
// subject. A part is a subexpression with its value.
func (s *Session) explainRun(e *explainState, program *expr.Program, m *expr.Machine, parts []expr.Part) error {
	if !s.owns(e.number) {
		return nil
	}
	targetBlock, i := s.universe.members.placeOf(e.number)
	return m.Finish(&s.universe, func(block int, results *expr.Results) error {
		if block == targetBlock && results.Members.Has(i) {
			e.Reported, e.Passes = true, true
			s.showParts(e.Explanation, program, parts, results, i)
			e.listed = expr.ListedSteps(e.listed, parts, results, i)
		}
		return nil
	})
}

// owns reports whether a subject belongs to this node's share of the query.
func (s *Session) owns(number uint32) bool {
	return s.universe.Share == nil || s.universe.Root.Owns(number)
}

// progress encodes what the next run depends on, so that the subject's owner can send it to the
// other shards.
func (e *explainState) progress() string {
	var w partial.Writer
	w.Int(len(e.Parts))
	for _, listed := range e.listed {
		w.Bool(listed)
	}
	return string(w)
}

// resume decodes the owner's progress, and returns how many parts the owner has listed.
func (e *explainState) resume(progress string) (parts int, err error) {
	in := partial.NewReader([]byte(progress))
	parts = in.Count(protocol.MaxParts)
	e.listed = nil
	for in.More() {
		e.listed = append(e.listed, in.Bool())
	}
	return parts, in.Close()
}

// showParts fills in the parts of an explanation from row i of a block's results.
func (s *Session) showParts(r *protocol.Explanation, p *expr.Program, parts []expr.Part, results *expr.Results, i int) {
	values := make([]protocol.ScreenValues, len(parts))
	for k := range parts {
		prepareColumn(&values[k], parts[k].Text, p.Type(k), 1)
	}
	fillColumns(values, 0, results, i)
	r.Parts = make([]protocol.ExplainedPart, len(parts))
	for k := range parts {
		part, out := &parts[k], &r.Parts[k]
		*out = protocol.ExplainedPart{
			In:     s.compiler.nameOfItem(part.Item),
			Depth:  part.Depth,
			Column: part.Column,
			Value:  values[k],
		}
		if position, ok := part.Position(results, i); ok {
			s.showReport(out, part, part.SubjectOf(results, i), s.universe.block.Number(i), position)
		}
	}
	if s.compiler.where {
		truth := func(part int) (yes, no bool) { return values[part].Numbers[0] == 1, values[part].Numbers[0] == 0 }
		r.Passes, _ = truth(0)
		expr.Blame(parts, 0, truth, func(part int) { r.Parts[part].Failed = true })
	}
	r.Parts = listedParts(r.Parts, parts, results, i)
}

// showReport fills in the dates and the type of the report that supplied a part's value. If other
// is not empty, it is the key of the subject that the part reads instead of number.
func (s *Session) showReport(out *protocol.ExplainedPart, part *expr.Part, other string, number uint32, position int) {
	if other != "" {
		// The subject exists, because the part has read its report.
		number, _ = s.universe.Root.Find(other)
	}
	s.universe.reader.Table(part.Table).WithSeries(number, func(cursor series.Cursor) {
		from := cursor.Report(position)
		out.ReportDate = protocol.At(from.Date)
		out.DeclareDate = from.DeclareDate()
		out.ReportType = s.universe.Root.Types()[from.Type()]
	})
}

// listedParts removes the steps that are not listed, and the parts nested in these steps.
func listedParts(all []protocol.ExplainedPart, parts []expr.Part, results *expr.Results, i int) []protocol.ExplainedPart {
	kept := all[:0]
	for k := 0; k < len(parts); k++ {
		if parts[k].Listed(results, i) {
			kept = append(kept, all[k])
			continue
		}
		for depth := parts[k].Depth; k+1 < len(parts) && parts[k+1].Depth > depth; {
			k++
		}
	}
	return kept
}
