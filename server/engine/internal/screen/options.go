package screen

import (
	"errors"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// narrowingOptions is the options of a screen that narrow its universe: first fresh, then among.
// Each is a condition with a program of its own, which runs before those of the screen.
type narrowingOptions struct {
	fresh, among optionCondition
	age          expr.Span // of fresh
}

// optionCondition is a condition that narrows a universe.
type optionCondition struct {
	expressions
	request protocol.Screen // the condition, and the columns that it may name
	program *screenProgram  // nil = the option is not given
	machine expr.Machine

	// These are the subjects with a report before and after it: as rows if the blocks are chunks,
	// and otherwise as lists.
	seenRows, keptRows []notices.ChunkRows
	seen, kept         []uint32
	keptCount          int
}

func (n *narrowingOptions) end() {
	for _, o := range [...]*optionCondition{&n.fresh, &n.among} {
		o.expressions.end()
		o.request = protocol.Screen{}
		o.program = nil
		if cap(o.seen) > maxScreened {
			o.seen, o.kept = nil, nil
		}
	}
}

// cost returns what the options add to the cost of a screen.
func (n *narrowingOptions) cost(subjects, dates int) (cost float64) {
	for _, o := range [...]*optionCondition{&n.fresh, &n.among} {
		if o.program != nil {
			cost += o.program.picks.Cost(subjects, dates)
		}
	}
	return cost
}

// slidingCost is cost for one subject and date, among consecutive days.
func (n *narrowingOptions) slidingCost() float64 {
	if n.among.program == nil {
		return 0
	}
	return n.among.program.picks.SlidingCost()
}

// freshCondition is the condition of fresh. Its one constant is replaced at each date.
var freshCondition = notices.DatedFrom(0)

// parseAge parses the option fresh.
func parseAge(text string) (expr.Span, error) {
	n, unit, err := lex.ParseAge(text)
	if err != nil {
		return expr.Span{}, validate.BadRequest("fresh: %v", err)
	}
	return expr.Span{N: n, Unit: unit}, nil
}

// renameExpression returns the error of an expression under another name of that expression.
func renameExpression(err error, from, to string) error {
	if e, ok := errors.AsType[*protocol.Error](err); ok {
		if rest, ok := strings.CutPrefix(e.Message, from+": "); ok {
			return protocol.Errorf(e.Code, "%s: %s", to, rest)
		}
	}
	return err
}

// firstFreshDay returns the earliest report date that fresh keeps at the point of a reader.
func (n *narrowingOptions) firstFreshDay(r *pit.Reader) int64 {
	return r.Period.FirstFreshDay(n.age, r.Day)
}

// restrictToOption restricts the universe to the subjects that satisfy an option's condition.
func (s *Session) restrictToOption(o *optionCondition, m *expr.Machine) error {
	o.seen = o.seen[:0]
	o.kept = o.kept[:0]
	o.seenRows = o.seenRows[:0]
	o.keptRows = o.keptRows[:0]
	err := m.Finish(&s.universe, func(_ int, results *expr.Results) error {
		if o.request.Notices { // only among has them
			s.missing[notices.Among].addCondition(&s.universe.block, s.filter.keep(&s.universe.block, results.Members), results)
		}
		if chunk := s.universe.block.Chunk; chunk >= 0 {
			o.seenRows = appendChunk(o.seenRows, chunk, results.Members)
			o.keptRows = appendChunk(o.keptRows, chunk, results.Passed(0))
		} else {
			o.seen = s.universe.block.AppendNumbers(o.seen, results.Members)
			o.kept = s.universe.block.AppendNumbers(o.kept, results.Passed(0))
		}
		return nil
	})
	if err != nil {
		return err
	}
	if s.universe.members.chunked {
		s.universe.members.restrictRows(o.keptRows)
	} else {
		s.universe.members.restrict(o.kept)
	}
	o.keptCount = s.universe.members.count()
	return s.universe.reader.Failure()
}

// seenNumbers returns the subjects with a report before the option.
func (o *optionCondition) seenNumbers() []uint32 {
	if len(o.seen) == 0 {
		for _, c := range o.seenRows {
			o.seen = pit.AppendRows(o.seen, c.Chunk, c.Rows)
		}
	}
	return o.seen
}
