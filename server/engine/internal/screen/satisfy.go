package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Condition is the condition of a ranking, together with the reports and the subjects that the
// ranking has resolved.
type Condition struct {
	Where string
	// At is the time at which other tables are read.
	At protocol.Instant
	// Known is the query's known_at. Filter omits this limit if it hides no report of the ranking's
	// table.
	Known    protocol.Instant
	Slot     int
	Filter   series.Filter
	Dates    model.DateRange
	Subjects model.Selection
}

// openCondition opens the universe of a ranking's condition, and checks the condition's cost.
func (s *Session) openCondition(c *Condition, program *screenProgram) error {
	u := &s.universe
	if err := program.reads().CheckKeys(u.Root, func() []uint32 { return c.Subjects.Numbers }); err != nil {
		return err
	}
	numbers := u.Root.Matching(&c.Subjects.Set, c.Subjects.Numbers, &u.resolver)
	if !c.Subjects.Distinct {
		numbers = u.Root.Distinct(&u.resolver, numbers)
	}
	all := len(numbers)
	u.scope = universeScope{ranked: numbers, ofRanking: true}
	if c.Dates.Empty {
		numbers = nil
	} else if u.Share != nil {
		numbers = u.Root.AppendOwned(nil, numbers)
	}
	u.openRanking(c, numbers)
	// Reading by chunks lets the condition share the cached columns of screens.
	u.members.partition(numbers)
	countReporting := func() int { return u.budget.countReporting() * all / max(len(numbers), 1) }
	return u.budget.checkCost(s.compiler.cost(program), all, 1, countReporting)
}

// appendPassed runs the condition, and appends the members that satisfy it, in the order of the
// member list.
func (s *Session) appendPassed(dst []uint32, m *expr.Machine) ([]uint32, error) {
	u := &s.universe
	s.passed = buffers.Sized(s.passed, max(u.Blocks(), u.Root.ChunkCount()))
	err := m.Finish(u, func(block int, results *expr.Results) error {
		if u.members.chunked {
			block = u.block.Chunk
		}
		s.passed[block] = results.Passed(0)
		return nil
	})
	if err == nil {
		err = u.reader.Failure()
	}
	if err != nil {
		return dst, err
	}
	for i, n := range u.members.numbers() {
		if u.members.chunked {
			i = int(n)
		}
		if s.passed[i/expr.BlockSize].Has(i % expr.BlockSize) {
			dst = append(dst, n)
		}
	}
	return dst, nil
}

// openRanking opens a universe of the given subjects, which sees the same reports as the ranking of
// c.
func (u *universe) openRanking(c *Condition, numbers []uint32) {
	u.openResolved(pointAt(c.Slot, c.At, c.Known, u.Host), c, numbers)
}

// openResolved opens a universe of the given subjects at a point in time. In its own table, the
// universe sees the reports that c has resolved.
func (u *universe) openResolved(point pit.Point, c *Condition, numbers []uint32) {
	u.reader.MoveTo(point)
	u.reader.SelectOwn(c.Filter, c.Dates)
	u.reader.UseAttributesOf(&c.Subjects)
	u.budget.spare = quickSpare
	u.request = nil
	u.members.narrowed = false
	u.members.groups = nil
	u.members.partitionList(numbers)
	u.derived.forget()
}
