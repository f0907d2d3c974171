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

// narrowingOptions holds the options that narrow a screen's universe: first fresh, then among. Each
// option is a condition with its own program, which runs before the screen's programs.
type narrowingOptions struct {
	fresh, among optionCondition
	// age is the maximum age of a report that fresh accepts.
	age expr.Span
}

// optionCondition is a condition that narrows a universe.
type optionCondition struct {
	expressions
	// request holds the condition, and the columns that the condition may refer to.
	request protocol.Screen
	// program is nil if the option is not given.
	program *screenProgram
	machine expr.Machine

	// The seen subjects are those with a report before the option is applied, and the kept subjects
	// are those that satisfy it. They are stored as rows if the blocks are chunks, and otherwise as
	// lists.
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

// slidingCost returns what the options cost for one subject on one of many consecutive days.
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

// renameExpression changes the field name at the start of an expression's error message. It returns
// other errors unchanged.
func renameExpression(err error, from, to string) error {
	if e, ok := errors.AsType[*protocol.Error](err); ok {
		if rest, ok := strings.CutPrefix(e.Message, from+": "); ok {
			return protocol.Errorf(e.Code, "%s: %s", to, rest)
		}
	}
	return err
}

// firstFreshDay returns the earliest report day that fresh accepts at a reader's point in time.
func (n *narrowingOptions) firstFreshDay(r *pit.Reader) int64 {
	return r.Period.FirstFreshDay(n.age, r.Day)
}

// restrictToOption runs the last pass of an option's machine, and restricts the universe to the
// subjects that satisfy the condition.
func (s *Session) restrictToOption(o *optionCondition, m *expr.Machine) error {
	u := &s.universe
	o.seen = o.seen[:0]
	o.kept = o.kept[:0]
	o.seenRows = o.seenRows[:0]
	o.keptRows = o.keptRows[:0]
	err := m.Finish(u, func(_ int, results *expr.Results) error {
		// Only among ever requests notices.
		if o.request.Notices {
			s.missing[notices.Among].addCondition(&u.block, s.filter.keep(&u.block, results.Members), results)
		}
		if chunk := u.block.Chunk; chunk >= 0 {
			o.seenRows = appendChunk(o.seenRows, chunk, results.Members)
			o.keptRows = appendChunk(o.keptRows, chunk, results.Passed(0))
		} else {
			o.seen = u.block.AppendNumbers(o.seen, results.Members)
			o.kept = u.block.AppendNumbers(o.kept, results.Passed(0))
		}
		return nil
	})
	if err != nil {
		return err
	}
	if u.members.chunked {
		u.members.restrictRows(o.keptRows)
	} else {
		u.members.restrict(o.kept)
	}
	o.keptCount = u.members.count()
	return u.reader.Failure()
}

// seenNumbers returns the subjects that had a report before the option was applied.
func (o *optionCondition) seenNumbers() []uint32 {
	if len(o.seen) == 0 {
		for _, c := range o.seenRows {
			o.seen = pit.AppendRows(o.seen, c.Chunk, c.Rows)
		}
	}
	return o.seen
}
