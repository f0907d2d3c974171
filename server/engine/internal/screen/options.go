package screen

import (
	"errors"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/timespan"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// Two options of a screen remove subjects from its universe before the screen runs. The option
// "fresh" keeps the subjects whose current report is recent enough, and the option "among" keeps
// the subjects that satisfy an expression. Unlike the screen's condition, they change the set over
// which a function such as rank is computed. Plan.applyOptions applies them.

// narrowingOptions holds the options that narrow a screen's universe: first "fresh", then "among".
// Each option is a condition with its own program, which runs before the screen's programs.
type narrowingOptions struct {
	fresh, among optionCondition
	// age is the maximum age of a report that "fresh" accepts.
	age expr.Span
}

// optionCondition is a condition that narrows a universe.
type optionCondition struct {
	expressions
	// request is a screen that consists of the condition, and of the columns that the condition may
	// refer to. It lets the option be compiled like any other screen.
	request protocol.Screen
	// program is nil if the option is not given.
	program *screenProgram
	machine expr.Machine

	// The seen subjects are the members with a report before the option is applied, and the kept
	// subjects are the members that satisfy the option. Notices and explanations need both. A
	// universe of chunks stores them in seenRows and keptRows, and any other universe stores their
	// numbers in the fields seen and kept.
	seenRows, keptRows []notices.ChunkRows
	seen, kept         []uint32
	// keptCount is the number of this node's kept subjects, in either form.
	keptCount int
}

// end drops the references to the request, and frees buffers that have grown large.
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

// slidingCost returns what the option "among" costs for one subject on one of many consecutive
// days, where the windows of functions over time slide from day to day. The option "fresh" is not
// counted.
func (n *narrowingOptions) slidingCost() float64 {
	if n.among.program == nil {
		return 0
	}
	return n.among.program.picks.SlidingCost()
}

// freshCondition is the condition of the option "fresh": report_date >= date("1970-01-01"). The
// date is a placeholder, which Plan.applyOptions replaces with firstFreshDay before each run.
var freshCondition = datedFrom(0)

// datedFrom returns the condition that a subject's current report is of a day or later.
func datedFrom(day int64) string { return `report_date >= date("` + pit.DayText(day) + `")` }

// parseAge parses the option "fresh".
func parseAge(text string) (expr.Span, error) {
	n, unit, err := timespan.ParseAge(text)
	if err != nil {
		return expr.Span{}, validate.BadRequest("fresh: %v, or %s", err, protocol.FreshNone)
	}
	return expr.Span{N: n, Unit: unit}, nil
}

// renameExpression replaces the prefix "oldField: " of an error message with "newField: ". An
// option is compiled as the condition of a screen, so its errors would otherwise blame the field
// "where". Errors without the prefix are returned unchanged.
func renameExpression(err error, oldField, newField string) error {
	if e, ok := errors.AsType[*protocol.Error](err); ok {
		if rest, ok := strings.CutPrefix(e.Message, oldField+": "); ok {
			return e.WithMessage(newField + ": " + rest)
		}
	}
	return err
}

// firstFreshDay returns the earliest report day that "fresh" accepts at a reader's point in time.
func (n *narrowingOptions) firstFreshDay(r *pit.Reader) int64 {
	return r.FirstFreshDay(n.age)
}

// restrictToOption evaluates an option's condition on machine m, and restricts the universe to the
// subjects that satisfy the condition. The condition's functions of the universe must have been
// computed.
func (s *Session) restrictToOption(o *optionCondition, m *expr.Machine) error {
	u := &s.universe
	o.seen = o.seen[:0]
	o.kept = o.kept[:0]
	o.seenRows = o.seenRows[:0]
	o.keptRows = o.keptRows[:0]
	err := m.Finish(u, func(_ int, results *expr.Results) error {
		// Only the option "among" ever has Notices set, so the missing values belong to that
		// option.
		if o.request.Notices {
			s.missing[notices.Among].addCondition(&u.block, s.filter.keep(&u.block, results.Members), results)
		}
		if o == &s.compiler.narrowing.fresh {
			u.noteLeftOut(results.Members.AndNot(results.Passed(0)))
		}
		// A block that is a piece of a list has a negative chunk.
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

// seenNumbers returns the members that had a report before the option was applied. For a universe
// of chunks, it builds the list on the first call.
func (o *optionCondition) seenNumbers() []uint32 {
	if len(o.seen) == 0 {
		for _, c := range o.seenRows {
			o.seen = pit.AppendRows(o.seen, c.Chunk, c.Rows)
		}
	}
	return o.seen
}
