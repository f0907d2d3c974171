package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// An explanation shows the value of every subexpression of a screen for one subject. Each
// subexpression is a part. The parts of "pe < 10" are the comparison and, one level deeper, pe. The
// parts are in preorder, so the parts nested in a part directly follow it.
//
// A function over time has parts for each of its steps, that is, for each report in its window. The
// program is compiled before it is known which of these reports the subject has, so it has parts
// for steps that may turn out not to belong in the explanation. These steps are removed after the
// run. The steps that stay are called listed.
//
// This file turns the results of one run of the program into parts. plan_explain.go compiles the
// program, and runs it again if removed steps have left room for more parts within
// protocol.MaxParts.

// explainState is the state that an explanation keeps between the runs of its program.
type explainState struct {
	*protocol.Explanation
	// number is the subject that is explained.
	number uint32
	// listed says, for each step that the runs so far have reached, whether the step is listed; see
	// expr.ListedSteps. The next run compiles no parts for the steps that are not listed.
	listed []bool
}

// explainRun runs a program and fills in the parts of the explanation, if this node owns the
// subject. The program has one result for each element of parts.
func (s *Session) explainRun(e *explainState, program *expr.Program, m *expr.Machine, parts []expr.Part) error {
	if !s.owns(e.number) {
		return nil
	}
	targetBlock, row := s.universe.members.placeOf(e.number)
	return m.Finish(&s.universe, func(block int, results *expr.Results) error {
		if block == targetBlock && results.Members.Has(row) {
			// Only subjects with a report are members of a block. The subject passes unless
			// showParts finds that it fails the condition.
			e.Reported, e.Passes = true, true
			s.showParts(e.Explanation, program, parts, results, row)
			e.listed = expr.ListedSteps(e.listed, parts, results, row)
		}
		return nil
	})
}

// owns reports whether this node evaluates a subject. That is always true unless the query reads a
// split table.
func (s *Session) owns(number uint32) bool {
	return s.universe.Share == nil || s.universe.Root.Owns(number)
}

// progress encodes how many parts the explanation has, and which steps are listed. Only the
// subject's owner knows these, and the other shards need them to compile the same program for the
// next run.
func (e *explainState) progress() string {
	var w partial.Writer
	w.Int(len(e.Parts))
	for _, listed := range e.listed {
		w.Bool(listed)
	}
	return string(w)
}

// resume decodes into e.listed what the method progress has encoded on the subject's owner, and
// returns how many parts the owner's explanation has.
func (e *explainState) resume(progress string) (parts int, err error) {
	in := partial.NewReader([]byte(progress))
	parts = in.Count(protocol.MaxParts)
	e.listed = nil
	for in.More() {
		e.listed = append(e.listed, in.Bool())
	}
	return parts, in.Close()
}

// showParts fills in the parts of an explanation from the subject's row of a block's results.
func (s *Session) showParts(r *protocol.Explanation, p *expr.Program, parts []expr.Part, results *expr.Results, row int) {
	values := make([]protocol.ScreenValues, len(parts))
	for k := range parts {
		prepareColumn(&values[k], parts[k].Text, p.Type(k), 1)
	}
	fillColumns(values, 0, results, row)
	r.Parts = make([]protocol.ExplainedPart, len(parts))
	for k := range parts {
		part := &parts[k]
		out := &r.Parts[k]
		*out = protocol.ExplainedPart{
			In:     s.compiler.nameOfItem(part.Item),
			Depth:  part.Depth,
			Column: part.Column,
			Value:  values[k],
		}
		if position, ok := part.Position(results, row); ok {
			s.showReport(out, part, part.SubjectOf(results, row), s.universe.block.Number(row), position)
		}
	}
	if s.compiler.where {
		// Part 0 is the whole condition. A condition's value is 1, 0 or missing, so it may be
		// neither true nor false. Blame marks the parts that have made the condition fail.
		truth := func(part int) (yes, no bool) { return values[part].Numbers[0] == 1, values[part].Numbers[0] == 0 }
		r.Passes, _ = truth(0)
		expr.Blame(parts, 0, truth, func(part int) { r.Parts[part].Failed = true })
	}
	r.Parts = listedParts(r.Parts, parts, results, row)
}

// showReport fills in the dates and the type of the report that supplied a part's value. position
// is the report's position in its series. That series belongs to the explained subject, which
// number identifies. If the part is inside of(), the series instead belongs to the subject with the
// key otherKey.
func (s *Session) showReport(out *protocol.ExplainedPart, part *expr.Part, otherKey string, number uint32, position int) {
	if otherKey != "" {
		// The subject exists, because the part has read its report.
		number, _ = s.universe.Root.Resolve(otherKey)
	}
	s.universe.reader.Table(part.Table).WithSeries(number, func(cursor series.Cursor) {
		report := cursor.Report(position)
		out.ReportDate = protocol.At(report.Date)
		out.DeclareDate = report.DeclareDate()
		out.ReportType = s.universe.Root.Types()[report.Type()]
	})
}

// listedParts returns the explained parts without the steps that are not listed, and without the
// parts nested in these steps. explained[k] is the outcome of parts[k]. The result overwrites
// explained.
func listedParts(explained []protocol.ExplainedPart, parts []expr.Part, results *expr.Results, row int) []protocol.ExplainedPart {
	kept := explained[:0]
	for k := 0; k < len(parts); k++ {
		if parts[k].Listed(results, row) {
			kept = append(kept, explained[k])
			continue
		}
		// Skip the nested parts, which follow directly and are deeper.
		for depth := parts[k].Depth; k+1 < len(parts) && parts[k+1].Depth > depth; {
			k++
		}
	}
	return kept
}
